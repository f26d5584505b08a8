-- Written by Nonet. Which web servers a site uses: outlier detection. Each process of nginx judges by its own requests.
local Ejection = require("ejection")
local health_check = require("health_check")
local symptoms = require("symptoms")
local tally = require("tally")
local web_servers = require("web_servers")

---@class Suspicion
---@field server WebServer
---@field since number
---@field counts table<Symptom, integer>
---@field requests integer

---@class Site
---@field key string
---@field serving WebServer[]
---@field tallies table<WebServer, Tally> of those that serve
---@field ejections table<WebServer, Ejection>
---@field ended table<WebServer, Ejection> the last ejection of each that is back
---@field pending table<WebServer, integer> requests without an answer
---@field waiting Visit[] its queue, the oldest first
---@field admitted_at number when one of those last got a worker
---@field doubted WebServer? whose health check is under way
---@field spare_checks number
---@field doubted_at number
---@field suspicion Suspicion?
---@field version integer of `web_servers`
local Site = {}
Site.__index = Site

local reports = ngx.shared.ejections

-- A hiccup is over by then.
local SUSPICION_SECONDS = 1.4
-- A check costs the site a page, so doubts get three at once, and then one in 20 seconds.
local MOST_CHECKS, CHECKS_PER_ROUND = 3, 1 / 40
-- A web server at which so many more requests wait gets a check each second, even if those are used up.
local PILE_UP = 4
-- A check has ended by then, unless nginx had too many timers, and dropped it.
local CHECK_SECONDS = 10

---@param key string
---@return Site
function Site.new(key)
  local site = { key = key, ejections = {}, ended = {}, pending = {}, version = -1 }
  site.spare_checks, site.doubted_at, site.waiting, site.admitted_at = MOST_CHECKS, 0, {}, 0
  for _, server in ipairs(web_servers.list) do site.pending[server] = 0 end
  return setmetatable(site, Site)
end

--- Starts the comparison anew. A web server that was drained or off gets a new chance, and so do the last ones.
function Site:regroup()
  self.serving, self.tallies, self.suspicion, self.version = {}, {}, nil, web_servers.version
  for _, server in ipairs(web_servers.list) do
    if server.state == "refusing" then self.ejections[server] = nil end
    if server.state == "open" and not self.ejections[server] then
      table.insert(self.serving, server)
      self.tallies[server] = tally.create()
    end
  end
  if #self.serving == 0 and next(self.ejections) then
    self.ejections = {}
    self:regroup()
  end
end

function Site:follow_web_servers()
  if self.version ~= web_servers.version then self:regroup() end
end

---@param server WebServer
---@param symptom Symptom
---@param share number
---@param example {status: integer, path: string}
function Site:eject(server, symptom, share, example)
  local ejection = Ejection.new(symptom, share, example, self.ended[server])
  self.ejections[server] = ejection
  ngx.log(ngx.ERR, server.name, " is ejected for ", self.key, ": ", ejection:format())
  self:regroup()
end

--- Whether an ejected web server takes the requests that would otherwise wait for a worker.
---@param server WebServer?
---@return boolean
function Site:is_spare(server)
  local ejection = self.ejections[server]
  return ejection ~= nil and ejection.passes_check and server.state == "open"
end

--- The least busy of the others that serve.
---@param server WebServer
---@return WebServer?
function Site:find_peer(server)
  local best
  for _, other in ipairs(self.serving) do
    if other ~= server and not (best and self.pending[best] <= self.pending[other]) then best = other end
  end
  return best
end

---@param server WebServer
---@return boolean
function Site:has_pile_up(server)
  local peer = self:find_peer(server)
  return peer ~= nil and self.pending[server] >= PILE_UP + 3 * self.pending[peer]
end

--- At the first sign of a fault, a web server has to pass the health check. Overload proves nothing.
---@param server WebServer
function Site:doubt(server)
  if self.doubted then return end
  if self.spare_checks < 1 and (ngx.now() - self.doubted_at < 1 or not self:has_pile_up(server)) then return end
  if not (self.tallies[server] and health_check.pages[self.key]) then return end
  local is_started = ngx.timer.at(0, function()
    local symptom, status = health_check.compare(self.key, server, self:find_peer(server))
    self.doubted = nil
    if not (symptom and self.tallies[server] and self:find_peer(server)) then return end
    if symptom == symptoms.late and self.waiting[1] then return end
    self:eject(server, symptom, 1, { status = status, path = health_check.pages[self.key].path })
  end)
  if not is_started then return end
  self.doubted, self.doubted_at, self.spare_checks = server, ngx.now(), math.max(0, self.spare_checks - 1)
end

---@param server WebServer
---@param ejection Ejection
function Site:take_back(server, ejection)
  self.ejections[server], self.ended[server], self.spare_checks = nil, ejection, MOST_CHECKS
  -- One that keeps relapsing stays on the list between its ejections, so that its alert stays open.
  local key = self.key .. " " .. server.name
  if ejection.is_relapse then reports:expire(key, Ejection.RELAPSE_SECONDS) else reports:delete(key) end
  ngx.log(ngx.ERR, server.name, " is back for ", self.key)
  self:regroup()
end

---@param server WebServer
---@param ejection Ejection
function Site:check_ejected(server, ejection)
  if ngx.now() < ejection.check_at then return end
  local is_started = ngx.timer.at(0, function()
    ejection.passes_check = health_check.is_passed(self.key, server)
    local is_worse = not ejection.passes_check and health_check.compare(self.key, server, self:find_peer(server)) ~= nil
    if ejection:end_check(is_worse) and self.ejections[server] == ejection then self:take_back(server, ejection) end
  end)
  if is_started then ejection.check_at = ngx.now() + CHECK_SECONDS end
end

function Site:eject_outlier()
  local server, symptom = tally.find_outlier(self.tallies)
  local suspicion = self.suspicion
  if not (server and symptom and suspicion and suspicion.server == server) then
    self.suspicion = server and { server = server, since = ngx.now(), counts = {}, requests = 0 }
    return
  end
  local own = self.tallies[server]
  suspicion.requests = suspicion.requests + own.fresh_requests
  for one, count in pairs(own.counts) do suspicion.counts[one] = (suspicion.counts[one] or 0) + count.fresh end
  if own.counts[symptom].fresh > 0 and ngx.now() - suspicion.since > SUSPICION_SECONDS then
    local share = suspicion.counts[symptom] / math.max(1, suspicion.requests)
    self:eject(server, symptom, share, own.counts[symptom])
  end
end

--- Called twice a second.
function Site:judge()
  self:follow_web_servers()
  self:eject_outlier()
  if ngx.now() - self.doubted_at > CHECK_SECONDS then self.doubted = nil end
  for server, ejection in pairs(self.ejections) do
    reports:set(self.key .. " " .. server.name, ejection:format(), 2)
    self:check_ejected(server, ejection)
  end
  tally.fade(self.tallies)
  self.spare_checks = math.min(MOST_CHECKS, self.spare_checks + CHECKS_PER_ROUND)
end

return Site
