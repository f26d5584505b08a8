-- Written by Nonet. Tells when a request can skip the file tests of its site's `server` block. nginx opens every folder
-- on the way to such a file, to check who owns a link. This follows all links in one system call, so it can only rule
-- a file out: in any doubt, nginx decides.
local ffi = require("ffi")

local site_rules = {}

ffi.cdef("int access(const char *path, int mode);")
local F_OK, ENOENT = 0, 2

---@param path string
---@return "folder"|"missing"|"other"
local function find_kind(path)
  if ffi.C.access(path .. "/", F_OK) == 0 then return "folder" end
  return ffi.errno() == ENOENT and "missing" or "other"
end

---@param path string
---@return boolean
local function may_exist(path)
  return find_kind(path) ~= "missing"
end

---@param path string
---@return boolean
local function may_be_file(path)
  return find_kind(path) == "other"
end

---@param rules string the folder that `close_folders.php` fills
---@return boolean
local function may_have_rule(rules)
  local uri, top = ngx.var.uri, ngx.var.top_folder
  local closed, moved = rules .. "/closed", rules .. "/moved"
  if may_be_file(closed .. top) or may_be_file(closed .. uri) then return true end
  if not may_exist(moved) then return false end
  return may_be_file(moved .. uri .. "=") or may_be_file(moved .. top .. "=all")
    or may_be_file(moved .. ngx.var.second_folder .. "=all")
end

---@param upload_mark string? only for a site whose pages are uploaded, and may lie in a subfolder
---@return boolean
function site_rules.can_skip(upload_mark)
  local root = ngx.var.document_root
  if upload_mark and (may_exist(upload_mark) or may_exist(root .. "/public") or may_exist(root .. "/web")) then
    return false
  end
  local rules = root .. "/.nonet"
  if may_exist(rules) then return not may_have_rule(rules) end
  return find_kind(root) == "folder"
end

return site_rules
