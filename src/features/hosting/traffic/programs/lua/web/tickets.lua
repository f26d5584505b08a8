-- Written by Nonet. Remembers which requests have lately arrived, also across a reload. `tickets.ts` says why.
local tickets = {}

local known = ngx.shared.tickets

local MEMORY_SECONDS = 10
-- No ticket has this key, because a header cannot. Its value is the time since which no ticket has been missed.
local COMPLETE_SINCE = "\n"

---@param ticket string
---@param state "arrived"|"withdrawn"
---@return boolean is_new
local function add(ticket, state)
  local is_new, failure, has_evicted = known:add(ticket, state, MEMORY_SECONDS)
  if has_evicted or not (is_new or failure == "exists") then known:set(COMPLETE_SINCE, ngx.now()) end
  -- nginx frees expired entries from the least recently used one on, so that must not be this one, which never expires.
  known:get(COMPLETE_SINCE)
  return is_new
end

function tickets.start()
  known:add(COMPLETE_SINCE, ngx.now())
end

--- Runs again after each internal redirect.
---@return string is_withdrawn "1" if the request may not run
function tickets.note()
  local ticket = ngx.var.http_x_nonet_ticket
  return not add(ticket, "arrived") and known:get(ticket) == "withdrawn" and "1" or ""
end

--- Answers for how many seconds the ticket has certainly not arrived, and refuses it from now on.
function tickets.withdraw()
  local ticket = ngx.var.http_x_nonet_ticket
  if not (ticket and add(ticket, "withdrawn")) then return ngx.exit(ngx.HTTP_CONFLICT) end
  local seconds = math.min(MEMORY_SECONDS, ngx.now() - (known:get(COMPLETE_SINCE) or ngx.now()))
  ngx.header["X-Nonet-Unseen-For"] = string.format("%.3f", seconds)
  return ngx.exit(ngx.HTTP_NO_CONTENT)
end

return tickets
