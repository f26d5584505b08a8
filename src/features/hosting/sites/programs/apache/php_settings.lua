-- Written by Nonet. Gives one run of a script the values of `php_value` and `php_flag`.
--
-- What FastCGI's PHP_VALUE sets stays in the worker, and would hold for the scripts of other folders too. PHP undoes only what it has
-- read from `.user.ini`. So the values go into a file of that kind, and every request says which file PHP is to read.
local php_settings = {}

local FOLDER = os.getenv("NONET_PHP_SETTINGS")
-- PHP looks for that name in the script's folder. Steps beyond the top of the file system stay there.
local TO_TOP = ("../"):rep(64)

--- Nothing has a meaning between single quotes, and PHP joins quoted parts.
---@param value string
---@return string
local function quote(value)
  local quoted = value:gsub("([^']*)('*)", function(text, quotes)
    return (text == "" and "" or "'" .. text .. "'") .. '"' .. quotes .. '"'
  end)
  return quoted
end

---@param path string
---@return string
local function read_file(path)
  local file = io.open(path)
  if not file then return "" end
  local text = file:read("a")
  file:close()
  return text or ""
end

--- The site's own `.user.ini` files follow the values, since PHP no longer finds them.
---@param script string
---@param root string
---@param settings table<string, string>
---@return string
local function render(script, root, settings)
  local lines = {}
  for name, value in pairs(settings) do table.insert(lines, name .. " = " .. quote(value)) end
  table.sort(lines)
  for slash in script:gmatch("()/") do
    if slash > #root then table.insert(lines, read_file(script:sub(1, slash) .. ".user.ini")) end
  end
  return table.concat(lines, "\n") .. "\n"
end

---@param r Request
---@param text string
---@return string path named by the text, so that no file ever changes
local function store(r, text)
  local path = FOLDER .. "/" .. r:sha1(text) .. ".ini"
  if r:stat(path) then return path end
  r:mkdir(FOLDER)
  local draft = path .. "." .. r:sha1(tostring(r) .. r:clock())
  local file = assert(io.open(draft, "w"))
  assert(file:write(text))
  assert(file:close())
  assert(os.rename(draft, path))
  return path
end

---@param r Request
---@param root string the document root
---@param settings table<string, string>
function php_settings.apply(r, root, settings)
  local name = next(settings) and TO_TOP .. store(r, render(r.filename, root, settings)) or ".user.ini"
  r.subprocess_env.PHP_ADMIN_VALUE = 'user_ini.filename="' .. name .. '"'
  -- PHP would keep what it has read, for all scripts of that folder. mod_lua allows a variable only one line.
  r.subprocess_env.PHP_VALUE = "user_ini.cache_ttl=-1"
end

return php_settings
