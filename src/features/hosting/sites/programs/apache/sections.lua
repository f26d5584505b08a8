-- Written by Nonet. Says when the lines in a section of .htaccess, such as <IfModule> or <Files>, take effect.
-- luacheck: read globals apache2 table.unpack
local sections = {}

---@alias RequestTest fun(r: Request): boolean

---@class Scope
---@field outer Scope?
---@field is_read boolean whether Apache reads its lines
---@field is_for_php boolean whether it would if PHP were one of its modules
---@field test RequestTest? for a scope that holds only for some requests
---@field branches string[]? the expressions of the last <If> in it, and of each <ElseIf> since

---@return Scope
function sections.create_top()
  return { is_read = true, is_for_php = true }
end

--- Splits arguments as Apache does.
---@param text string
---@return string[]
function sections.split_words(text)
  local words, at = {}, text:find("%S")
  while at do
    local quote, word = text:match("^[\"']", at), {}
    at = quote and at + 1 or at
    while at <= #text and not text:find(quote and "^" .. quote or "^%s", at) do
      if text:find("^\\[\\" .. (quote or "") .. "]", at) then at = at + 1 end
      word[#word + 1], at = text:sub(at, at), at + 1
    end
    words[#words + 1], at = table.concat(word), text:find("%S", at + 1)
  end
  return words
end

--- Sections for PHP 5 and earlier name settings that PHP now warns of.
---@param module string
---@return boolean
local function is_php_module(module)
  local version = module:match("^mod_php(%d?)%.c$") or module:match("^php(%d?)_module$")
  return version == "" or (tonumber(version) or 0) >= 7
end

---@param r Request
---@param module string `mod_rewrite.c` or `rewrite_module`
---@return boolean
local function is_loaded(r, module)
  local file = module:gsub("^(.*)_module$", "mod_%1.c")
  for _, loaded in pairs(r:loaded_modules()) do
    if loaded == file then return true end
  end
  return false
end

---@param version string
---@return integer
local function rank_version(version)
  local major, minor, patch = version:match("(%d*)%.?(%d*)%.?(%d*)")
  return (tonumber(major) or 0) * 1000000 + (tonumber(minor) or 0) * 1000 + (tonumber(patch) or 0)
end

---@param r Request
---@param words string[] `>= 2.4`, `2.4.1` or `~ ^2`
---@return boolean
local function has_version(r, words)
  local own, wanted = apache2.version:match("%d[%d.]*"), words[#words]
  local operator = words[2] and words[1] or "="
  local pattern = operator == "~" and wanted or wanted:match("^/(.*)/$")
  if pattern then return r:regex(own, pattern) and true or false end
  local lead = rank_version(own) - rank_version(wanted)
  return operator:find(lead < 0 and "<" or lead > 0 and ">" or "=") ~= nil
end

--- The sections that Apache decides on while it reads the file.
---@type table<string, fun(r: Request, words: string[], directives: table<string, true>): any>
local conditions = {
  ["<ifmodule"] = function(r, words) return is_loaded(r, words[1]) end,
  ["<ifversion"] = has_version,
  ["<ifdefine"] = function(r, words) return r:exists_config_define(words[1]) end,
  ["<iffile"] = function(r, words) return r:stat(words[1]) end,
  ["<ifdirective"] = function(_, words, directives) return directives[words[1]:lower()] end,
  ["<ifsection"] = function(_, words, directives) return directives["<" .. words[1]:lower()] end,
}

---@param outer Scope
---@param name string
---@param words string[]
---@return RequestTest?
local function create_test(outer, name, words)
  if name == "<files" or name == "<filesmatch" then
    local pattern = (name == "<filesmatch" or words[1] == "~") and words[#words]
    return function(r)
      local file = r.filename:match("[^/]*$")
      if pattern then return r:regex(file, pattern) and true or false end
      return r.strcmp_match(file, words[1])
    end
  end
  if name ~= "<if" and name ~= "<elseif" and name ~= "<else" then return nil end
  local earlier = name ~= "<if" and outer.branches or {}
  local own = name == "<else" and "true" or words[1]
  outer.branches = { own, table.unpack(earlier) }
  return function(r)
    for _, expression in ipairs(earlier) do
      if r:expr(expression) then return false end
    end
    return r:expr(own)
  end
end

---@param r Request
---@param outer Scope
---@param name string in lower case, with its `<`
---@param text string the rest of the line
---@param directives table<string, true> those that Apache knows
---@return Scope
function sections.enter(r, outer, name, text, directives)
  local scope = { outer = outer, is_read = outer.is_read, is_for_php = outer.is_for_php, test = outer.test }
  local negation, arguments = text:match("^(!?)(.-)>?$")
  local words = sections.split_words(arguments)
  words[1] = words[1] or ""
  if conditions[name] then
    local holds = conditions[name](r, words, directives) and true or false
    local holds_for_php = holds or (name == "<ifmodule" and is_php_module(words[1]))
    scope.is_read = outer.is_read and holds == (negation == "")
    scope.is_for_php = outer.is_for_php and holds_for_php == (negation == "")
    return scope
  end
  local test = create_test(outer, name, words)
  if test then scope.test = function(request) return (not outer.test or outer.test(request)) and test(request) end end
  return scope
end

return sections
