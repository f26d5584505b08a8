-- Written by Nonet. Compares how web servers have lately served one site. Each gets the same share of every page.
local symptoms = require("symptoms")

---@class Count
---@field recent number fades with time
---@field requests number fades alike
---@field answers number those of them that the site has answered without an error
---@field fresh integer since the last comparison
---@field status integer of the last one
---@field path string of the last one

---@class Tally
---@field counts table<Symptom, Count>
---@field fresh_requests integer
---@field fresh_answers integer

local tally = {}

local TIMES_WORSE = 3
local HARMLESS_SHARE = 0.01
-- A rare symptom is remembered for half a minute, a frequent one for two seconds.
local FREQUENT, SLOW_FADING, FAST_FADING = 20, 0.985, 0.8

---@return Tally
function tally.create()
  local counts = {}
  for _, symptom in ipairs(symptoms.all) do
    counts[symptom] = { recent = 0, requests = 0, answers = 0, fresh = 0, status = 0, path = "/" }
  end
  return { counts = counts, fresh_requests = 0, fresh_answers = 0 }
end

---@param of Tally
---@param symptom Symptom
---@param status integer
---@param path string
function tally.add(of, symptom, status, path)
  local count = of.counts[symptom]
  count.recent, count.fresh, count.status, count.path = count.recent + 1, count.fresh + 1, status, path
end

---@param of Tally
---@param symptom Symptom
---@return number share of its requests with this symptom, or nearly
local function measure_similar(of, symptom)
  local same, milder = of.counts[symptom], of.counts[symptom.milder or symptom]
  local fresh = of.fresh_requests + 1
  return math.max(same.recent / (same.requests + fresh), milder.recent / (milder.requests + fresh))
end

---@param of Tally
---@param symptom Symptom
---@return number the same, if all that it has not answered would have had the symptom
local function measure_possible(of, symptom)
  local count = of.counts[symptom]
  local unanswered = 1 - (count.answers + of.fresh_answers + 1) / (count.requests + of.fresh_requests + 1)
  return math.max(measure_similar(of, symptom), unanswered)
end

--- How many more requests have a symptom on a web server than the better half of its peers explains; 0 if few.
---@param tallies table<WebServer, Tally>
---@param own Tally
---@param symptom Symptom
---@param measure fun(of: Tally, symptom: Symptom): number
---@return number
local function count_excess(tallies, own, symptom, measure)
  local count, peers = own.counts[symptom], {}
  if count.recent < symptom.least then return 0 end
  for _, other in pairs(tallies) do
    if other ~= own then table.insert(peers, measure(other, symptom)) end
  end
  if #peers == 0 then return 0 end
  table.sort(peers)
  local explained_share = TIMES_WORSE * peers[math.ceil(#peers / 2)] + HARMLESS_SHARE
  local excess = count.recent - explained_share * (count.requests + own.fresh_requests + 1)
  return excess >= symptom.least and excess or 0
end

---@param tallies table<WebServer, Tally>
---@param among Symptom[]
---@param measure fun(of: Tally, symptom: Symptom): number
---@return WebServer?, Symptom?
local function find_worst(tallies, among, measure)
  local worst, outlier, reason = 0, nil, nil
  for server, own in pairs(tallies) do
    for _, symptom in ipairs(among) do
      local excess = count_excess(tallies, own, symptom, measure)
      if excess > worst then worst, outlier, reason = excess, server, symptom end
    end
  end
  return outlier, reason
end

--- Beside a web server that fails at once, a healthy one looks slow. Beside one that hangs, it has all the site's usual
--- errors. So bad answers count only against good ones, and until there are some, only a long delay counts.
---@param tallies table<WebServer, Tally>
---@return WebServer?, Symptom?
function tally.find_outlier(tallies)
  local server, symptom = find_worst(tallies, symptoms.of_answers, measure_possible)
  if server then return server, symptom end
  local is_unclear = find_worst(tallies, symptoms.of_answers, measure_similar) ~= nil
  local delays = is_unclear and symptoms.long_delays or symptoms.delays
  return find_worst(tallies, delays, measure_similar)
end

--- Called twice a second.
---@param tallies table<WebServer, Tally>
function tally.fade(tallies)
  for _, symptom in ipairs(symptoms.all) do
    local kept = SLOW_FADING
    for _, one in pairs(tallies) do
      if one.counts[symptom].recent > FREQUENT then kept = FAST_FADING end
    end
    for _, one in pairs(tallies) do
      local count = one.counts[symptom]
      count.recent, count.requests, count.fresh = count.recent * kept, (count.requests + one.fresh_requests) * kept, 0
      count.answers = (count.answers + one.fresh_answers) * kept
    end
  end
  for _, one in pairs(tallies) do one.fresh_requests, one.fresh_answers = 0, 0 end
end

return tally
