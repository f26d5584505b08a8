-- Written by Nonet. Follows one request at one web server, and reports its symptoms to its site.
local symptoms = require("symptoms")
local tally = require("tally")

---@class Attempt
---@field site Site
---@field server WebServer
---@field path string
---@field previous Attempt? of the same request
---@field tally Tally?
---@field begun number
---@field delays integer how many of `symptoms.delays` it has reached
---@field status integer 0 until it is answered
---@field is_complete boolean whether the whole body has come
local Attempt = {}
Attempt.__index = Attempt

--- A web server that hangs finishes nothing, so requests are judged while they wait.
---@type table<Attempt, true>
local pending = {}

local FORGET_SECONDS = 65

---@param site Site
---@param server WebServer
---@param path string
---@param previous Attempt?
---@return Attempt
function Attempt.begin(site, server, path, previous)
  local own = site.tallies[server]
  if own then own.fresh_requests = own.fresh_requests + 1 end
  local attempt = setmetatable({
    site = site,
    server = server,
    path = path,
    previous = previous,
    tally = own,
    begun = ngx.now(),
    delays = 0,
    status = 0,
    is_complete = false,
  }, Attempt)
  pending[attempt], site.pending[server] = true, site.pending[server] + 1
  return attempt
end

---@param symptom Symptom
function Attempt:report(symptom)
  if symptom == symptoms.errors or symptom == symptoms.late then self.site:doubt(self.server) end
  if self.tally then tally.add(self.tally, symptom, self.status, self.path) end
end

---@param seconds number
function Attempt:report_delay(seconds)
  local delay = symptoms.delays[self.delays + 1]
  if not delay or seconds < delay.seconds then return end
  self.delays = self.delays + 1
  self:report(delay)
  return self:report_delay(seconds)
end

---@param status integer
---@param symptom Symptom?
function Attempt:finish(status, symptom)
  if not pending[self] then return end
  pending[self], self.status = nil, status
  self.site.pending[self.server] = self.site.pending[self.server] - 1
  local seconds, own = ngx.now() - self.begun, self.site.tallies[self.server]
  -- For a visitor who has given up, it took for ever.
  self:report_delay(status == symptoms.LEFT and seconds >= 1 and math.huge or seconds)
  if own and status < symptoms.LEFT then own.fresh_answers = own.fresh_answers + 1 end
  if symptom then self:report(symptom) end
  if symptom and symptom.milder then self:report(symptom.milder) end
end

function Attempt.report_delays()
  for attempt in pairs(pending) do
    attempt:report_delay(ngx.now() - attempt.begun)
    if ngx.now() - attempt.begun > FORGET_SECONDS then attempt:finish(symptoms.LEFT) end
  end
end

return Attempt
