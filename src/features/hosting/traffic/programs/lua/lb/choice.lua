-- Written by Nonet. Chooses the web server for an attempt.
local web_servers = require("web_servers")

local choice = {}

local PAGE_GROUPS = 4096

---@type table<integer, integer>, table<integer, integer>
local turns_left, last_turn = {}, {}

--- Round robin for each page, so that a page that fails everywhere fails equally often everywhere. Each round begins
--- at random, so that no rhythm of the visitors matches it.
---@param site Site
---@param path string
---@return WebServer? server nil while none serves
function choice.take_turn(site, path)
  local count, group = #site.serving, ngx.crc32_long(site.key .. path) % PAGE_GROUPS
  if count == 0 then return nil end
  if (turns_left[group] or 0) == 0 then turns_left[group], last_turn[group] = count, math.random(count) end
  turns_left[group], last_turn[group] = turns_left[group] - 1, last_turn[group] % count + 1
  local server = site.serving[last_turn[group]]
  if site:has_pile_up(server) then site:doubt(server) end
  -- During its health check a peer stands in, unless that is much busier.
  local peer = server == site.doubted and site:find_peer(server)
  return peer and site.pending[peer] <= site.pending[server] + 2 and peer or server
end

local ranks = { open = 0, ejected = 1, backup = 2, refusing = 3, tried = 4, silent = 10 }

--- The most promising web server after a failure, or while none serves. A state may be half a second old.
---@param site Site
---@param previous Attempt?
---@return WebServer
function choice.find_fallback(site, previous)
  local first = previous and previous.previous
  local best, best_rank = nil, math.huge
  for _, server in ipairs(web_servers.list) do
    local is_tried = (previous and previous.server == server) or (first and first.server == server)
    local rank = ranks[server.state] + (site.ejections[server] and ranks.ejected or 0) + math.random() / 2
    if is_tried then rank = rank + ranks.tried end
    -- The last attempt is not wasted on one that is probably drained.
    if first and server.state == "refusing" then rank = rank + ranks.tried end
    if rank < best_rank then best, best_rank = server, rank end
  end
  return (assert(best, "all web servers are marked as down"))
end

return choice
