-- Written by Nonet. A web server that is out for one site: for half a minute, and then for as long as it fails the
-- health check. It has to prove nothing else. If its fault lasts, it is ejected again.

---@class Ejection
---@field symptom Symptom
---@field share number of the server's requests that had the symptom
---@field example {status: integer, path: string}
---@field since number when the first of several ejections in a row began
---@field ends_at number at the earliest
---@field confirmations integer failed checks, and earlier ejections in a row
---@field is_relapse boolean
---@field passes_check boolean
---@field check_at number
local Ejection = {}
Ejection.__index = Ejection

local EJECTION_SECONDS = 30
local CHECK_PAUSE_SECONDS = 2
-- Web servers notice a changed file some seconds apart, so only a later check confirms an ejection.
local CONFIRM_SECONDS = 5
--- An ejection that follows another so soon continues it.
Ejection.RELAPSE_SECONDS = 30

---@param symptom Symptom
---@param share number
---@param example {status: integer, path: string}
---@param earlier Ejection? the last one of that web server for that site
---@return Ejection
function Ejection.new(symptom, share, example, earlier)
  local continued = earlier and ngx.now() - earlier.ends_at < Ejection.RELAPSE_SECONDS and earlier or nil
  return setmetatable({
    symptom = symptom,
    share = math.min(1, math.max(0.02, share)),
    example = example,
    since = continued and continued.since or ngx.now(),
    ends_at = ngx.now() + EJECTION_SECONDS,
    confirmations = continued and continued.confirmations + 1 or 0,
    is_relapse = continued ~= nil,
    passes_check = false,
    check_at = 0,
  }, Ejection)
end

---@param is_worse boolean whether it has failed a check that a peer passes
---@return boolean is_over
function Ejection:end_check(is_worse)
  self.check_at = ngx.now() + CHECK_PAUSE_SECONDS
  if not is_worse then return ngx.now() >= self.ends_at end
  if ngx.now() - self.since > CONFIRM_SECONDS then self.confirmations = self.confirmations + 1 end
  self.ends_at = math.max(self.ends_at, ngx.now())
  return false
end

---@return string `errors 1798720000 100 3 500 0 /cart`
function Ejection:format()
  local path = self.example.path:sub(1, 100):gsub("[^!-~]", "_")
  return string.format("%s %d %d %d %d %g %s", self.symptom.name, self.since, self.share * 100, self.confirmations,
    self.example.status, self.symptom.seconds or 0, path)
end

return Ejection
