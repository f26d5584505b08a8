-- Written by Nonet. Answers in the place of PHP if the balancer has no worker for the request. nginx then hands it back.
-- luacheck: read globals apache2, globals handle

---@param r Request
---@return integer
function handle(r)
  r.status, r.err_headers_out["X-Accel-Redirect"] = 204, "@worker"
  return apache2.OK
end
