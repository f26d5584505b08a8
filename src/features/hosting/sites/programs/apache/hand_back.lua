-- Written by Nonet. Answers in the place of PHP if the balancer has no worker for the request. `hooks.lua` has set the
-- header with which nginx hands it back, because mod_lua runs no handler for a HEAD.
-- luacheck: read globals apache2, globals handle

---@param r Request
---@return integer
function handle(r)
  r.status = 204
  return apache2.OK
end
