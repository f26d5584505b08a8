-- Written by Nonet. Which web servers a site uses: outlier detection. Each process of nginx judges by its own requests.
local Ejection = require("ejection")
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
---@field returned_at table<WebServer, number>
---@field suspicion Suspicion?
---@field needed_at number when it last had to take a slow web server back
---@field version integer of `web_servers`
local Site = {}
Site.__index = Site

-- A hiccup is over by then.
local SUSPICION_SECONDS = 1.4
local RELAPSE_SECONDS = 30
-- For so long, a site that has turned out to need a slow web server puts up with it.
local TOLERANCE_SECONDS = 60

---@param key string
---@return Site
function Site.new(key)
  return setmetatable({ key = key, ejections = {}, returned_at = {}, needed_at = 0, version = -1 }, Site)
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
---@param suspicion Suspicion
function Site:eject(server, symptom, suspicion)
  local count = self.tallies[server].counts[symptom]
  local ejection = Ejection.new(symptom, suspicion.counts[symptom] / math.max(1, suspicion.requests), count)
  -- Some faults show only under the full load.
  if ngx.now() - (self.returned_at[server] or 0) < RELAPSE_SECONDS then ejection:pause(count.recent) end
  self.ejections[server] = ejection
  ngx.log(ngx.ERR, server.name, " is ejected for ", self.key, ": ", ejection:format())
  self:regroup()
end

function Site:eject_outlier()
  local server, symptom = tally.find_outlier(self.tallies, ngx.now() - self.needed_at < TOLERANCE_SECONDS)
  local suspicion = self.suspicion
  if not (server and symptom and suspicion and suspicion.server == server) then
    self.suspicion = server and { server = server, since = ngx.now(), counts = {}, requests = 0 }
    return
  end
  local own = self.tallies[server]
  suspicion.requests = suspicion.requests + own.fresh_requests
  for one, count in pairs(own.counts) do suspicion.counts[one] = (suspicion.counts[one] or 0) + count.fresh end
  if own.counts[symptom].fresh > 0 and ngx.now() - suspicion.since > SUSPICION_SECONDS then
    self:eject(server, symptom, suspicion)
  end
end

---@param server WebServer
---@param ejection Ejection
function Site:review(server, ejection)
  local report_key = self.key .. " " .. server.name
  local is_only_slow = ejection.symptom.seconds ~= nil or ejection.symptom == symptoms.busy
  ejection.is_needed = tally.measure_share(self.tallies, ejection.symptom) >= ejection.share / 2
    or tally.measure_share(self.tallies, symptoms.errors) >= ejection.share / 2
    or (is_only_slow and tally.measure_share(self.tallies, symptoms.busy) > 0.01)
  if not ejection:is_over() then
    ngx.shared.ejections:set(report_key, ejection:format(), 2)
    return
  end
  if not ejection.is_needed then
    self.returned_at[server] = ngx.now()
  elseif is_only_slow then
    self.needed_at = ngx.now()
  end
  self.ejections[server] = nil
  ngx.shared.ejections:delete(report_key)
  ngx.log(ngx.ERR, server.name, " is back for ", self.key)
  self:regroup()
end

--- Called twice a second.
function Site:judge()
  self:follow_web_servers()
  self:eject_outlier()
  for server, ejection in pairs(self.ejections) do self:review(server, ejection) end
  tally.fade(self.tallies)
end

return Site
