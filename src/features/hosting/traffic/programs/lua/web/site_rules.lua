-- Written by Nonet. Tells when a request can skip the file tests of its site's `server` block. nginx opens every folder
-- on the way to such a file, to check who owns a link. This follows all links in one system call, so it can only rule
-- a file out: in any doubt, nginx decides.
local file_tests = require("file_tests")

local find_kind = file_tests.find_kind

local site_rules = {}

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

---@param root string
---@param upload_mark string?
---@return boolean
local function can_skip(root, upload_mark)
  -- With a remembered answer, a web server that has lost the files would answer 404 and the balancer would not ask the next.
  if not file_tests.is_folder_now(root) then return false end
  if upload_mark and (may_exist(upload_mark) or may_exist(root .. "/public") or may_exist(root .. "/web")) then
    return false
  end
  local rules = root .. "/.nonet"
  return not (may_exist(rules) and may_have_rule(rules))
end

--- Whether only the site's topmost index.php can answer: no folder has one of its own, and no WordPress network shares the file.
---@param root string
---@param uri string
---@return boolean
local function is_for_front_controller(root, uri)
  local top = uri:sub(1, (uri:find("/", 2, true) or 0) - 1)
  return not may_exist(root .. top) and not uri:find("/wp-", 1, true)
    and may_be_file(root .. "/index.php") and not may_exist(root .. "/.nonet/closed/index.php")
end

---@param upload_mark string? only for a site whose pages are uploaded, and may lie in a subfolder
---@return ""|"front"|"file"|"other" shortcut empty if nginx has to make all tests
function site_rules.find_shortcut(upload_mark)
  local root, uri = ngx.var.document_root, ngx.var.uri
  if not can_skip(root, upload_mark) then return "" end
  if is_for_front_controller(root, uri) then return "front" end
  return may_be_file(root .. uri) and ngx.req.get_method() == "GET" and "file" or "other"
end

return site_rules
