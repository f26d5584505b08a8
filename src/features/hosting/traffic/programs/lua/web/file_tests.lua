-- Written by Nonet. Asks the file system, and repeats its answer for a moment where a site asks hundreds of times a second.
local ffi = require("ffi")

local file_tests = {}

ffi.cdef("int access(const char *path, int mode);")
local F_OK, ENOENT = 0, 2
-- Far shorter than NFS and PHP keep what they know of a file.
local PERIOD_SECONDS = 0.05
local ASKED_PER_PERIOD = 5

---@generic T
---@param ask fun(path: string): T
---@return fun(path: string): T
local function remember(ask)
  local answers, counts, begun = {}, {}, 0
  return function(path)
    if math.abs(ngx.now() - begun) > PERIOD_SECONDS then answers, counts, begun = {}, {}, ngx.now() end
    local count = counts[path] or 0
    if count < ASKED_PER_PERIOD then answers[path], counts[path] = ask(path), count + 1 end
    return answers[path]
  end
end

--- Never remembered.
---@param path string
---@return boolean
function file_tests.is_folder_now(path)
  return ffi.C.access(path .. "/", F_OK) == 0
end

--- It follows all links, whoever owns them.
---@type fun(path: string): "folder"|"missing"|"other"
file_tests.find_kind = remember(function(path)
  if file_tests.is_folder_now(path) then return "folder" end
  return ffi.errno() == ENOENT and "missing" or "other"
end)

--- The folder that the request's document root leads to.
---@type fun(document_root: string): string
file_tests.resolve_root = remember(function() return ngx.var.realpath_root or "" end)

return file_tests
