-- Written by Nonet. The queue before the PHP workers of a site, one for all web servers. It predicts nothing.
local semaphore = require("ngx.semaphore")
local workers = require("workers")

local queue = {}

-- Once the oldest request has waited so long, the newest goes first (Maurer, "Fail at Scale", 2015: adaptive LIFO).
local STANDING_SECONDS = 1
-- Just below the minute after which plain nginx gives up, and so does the page cache.
local DEADLINE_SECONDS = 58
-- Half of the requests that a process keeps open for a site, so that new visitors always get in.
local LONGEST_QUEUE = 2500
-- Each process of nginx has its own part of the queue. It has to look for workers that the others release, and claims
-- the next one if they have taken all for a while.
local POLL_SECONDS, CLAIM_SECONDS = 0.01, 0.1

--- For a site: how many workers the client of a claim has, and the process that made it.
local claims = ngx.shared.worker_claims

--- Prefers the web server whose turn it is, and takes an ejected one last. While none serves, nobody waits here.
---@param visit Visit
---@return boolean may_go
local function take_worker(visit)
  local site = visit.site
  if site.tallies[visit.server] then visit.lease = workers.take(site.key, visit.server.name, visit.client) end
  for _, server in ipairs(site.serving) do
    if visit.lease then break end
    visit.server, visit.lease = server, workers.take(site.key, server.name, visit.client)
  end
  if visit.lease then return true end
  for server in pairs(site.ejections) do
    visit.lease = site:is_spare(server) and workers.take(site.key, server.name, visit.client) or nil
    if visit.lease then
      visit.server = server
      return true
    end
  end
  return #site.serving == 0
end

---@param visit Visit?
---@return boolean
local function has_waited_long(visit)
  return visit ~= nil and ngx.now() - visit.queued_at > STANDING_SECONDS
end

---@param site Site
---@return Visit next among those of the clients that have the fewest workers
---@return integer fewest
local function choose_next(site)
  local counts, fewest, oldest, newest = workers.count_by_client(site.key), math.huge, nil, nil
  for _, visit in ipairs(site.waiting) do
    local count = counts[visit.client] or 0
    if count < fewest then fewest, oldest = count, visit end
    if count == fewest then newest = visit end
  end
  return has_waited_long(oldest) and newest or oldest, fewest
end

--- Wakes it, and also the request that has to poll from now on.
---@param visit Visit
local function remove(visit)
  local waiting = visit.site.waiting
  for index, other in ipairs(waiting) do
    if other == visit then
      table.remove(waiting, index)
      if index == 1 and waiting[1] then waiting[1].bell:post() end
      break
    end
  end
  visit.is_waiting = false
  visit.bell:post()
end

--- Gives out the workers that are free.
---@param site Site
local function advance(site)
  while site.waiting[1] do
    local visit, count = choose_next(site)
    local claimed_count, claimant = claims:get(site.key)
    if claimant and claimant ~= ngx.worker.pid() and claimed_count <= count then return end
    if not take_worker(visit) then
      local is_starved = ngx.now() - math.max(site.admitted_at, site.waiting[1].queued_at) > CLAIM_SECONDS
      if is_starved then claims:set(site.key, count, CLAIM_SECONDS, ngx.worker.pid()) end
      return
    end
    if claimant then claims:delete(site.key) end
    site.admitted_at, visit.is_admitted = ngx.now(), true
    remove(visit)
  end
end

--- Takes a worker if one is free and nobody waits.
---@param visit Visit
---@return boolean may_go
function queue.skip(visit)
  return not (visit.site.waiting[1] or claims:get(visit.site.key)) and take_worker(visit)
end

---@param visit Visit
---@return boolean is_admitted
function queue.wait(visit)
  local waiting = visit.site.waiting
  if #waiting >= LONGEST_QUEUE then remove(waiting[1]) end
  visit.is_waiting, visit.queued_at, visit.bell = true, ngx.now(), semaphore.new()
  table.insert(waiting, visit)
  while visit.is_waiting do
    visit.bell:wait(waiting[1] == visit and POLL_SECONDS or DEADLINE_SECONDS)
    if waiting[1] == visit then advance(visit.site) end
    if visit.is_waiting and ngx.now() - visit.queued_at > DEADLINE_SECONDS then remove(visit) end
  end
  return visit.is_admitted == true
end

--- Gives up a request's place or its worker.
---@param visit Visit
function queue.leave(visit)
  local lease = visit.lease
  if visit.is_waiting then remove(visit) end
  if not lease then return end
  visit.lease = nil
  workers.release(lease)
  advance(visit.site)
end

---@param site Site
---@return boolean
function queue.is_standing(site)
  return has_waited_long(site.waiting[1])
end

return queue
