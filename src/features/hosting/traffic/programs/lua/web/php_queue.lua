-- Written by Nonet. The queue before the PHP of each site. As in CoDel, a queue that will drain may be long, and a
-- standing one is kept short. PHP-FPM's own queue has no time limit, so PHP would work for visitors who have left.
local semaphore = require("ngx.semaphore")
local Pool = require("php_pool")
local storage = require("storage")

local php_queue = {}

-- All in seconds.
local FIRST_WAIT = 2.7
local SHORTEST_WAIT = 0.5
-- For waiting and the page together, under overload: many visitors leave after five seconds.
local VISITOR_PATIENCE = 4.7
local LONGEST_WAIT = 58
local LONGEST_DRAIN = 30
local STORAGE_PATIENCE = 60
local STALL_PATIENCE = 20
local RETRY_AFTER = 5

---@class Waiter
---@field arrived_at number
---@field ticket integer
---@field finished integer how many requests the pool had finished when it came
---@field came_in_overload boolean the last visitors of a rush are no more patient than the others
---@field bell table semaphore that wakes it
---@field is_admitted boolean? nil while it waits

---@class Queue
---@field pool Pool
---@field waiters table<integer, Waiter>
---@field first integer
---@field last integer
---@field patient_until number?
---@field judged_at number
---@field page_seconds number how long PHP has lately taken, while others waited

---@type table<string, Queue>
local queues = {}

--- Requests a second that have come lately. The beginning of the queue is left out: it may be a burst that is over.
---@param queue Queue
---@param waited number
---@return number
local function measure_arrivals(queue, waited)
  local seconds = waited / 3
  local next_ticket = queue.pool:count("arrived") + 1
  local earliest = next_ticket
  for index = queue.last, queue.first, -1 do
    local waiter = queue.waiters[index]
    if waiter.arrived_at < ngx.now() - seconds then break end
    earliest = waiter.ticket
  end
  return (next_ticket - earliest) / seconds
end

--- Whether visitors keep coming to a queue that will not drain.
---@param queue Queue
---@param head Waiter
---@return boolean
local function is_standing(queue, head)
  local pool, now = queue.pool, ngx.now()
  local waited = now - head.arrived_at
  if waited < 1 or now - queue.judged_at < 0.1 then return false end
  queue.judged_at = now
  if storage.is_stalled() then queue.patient_until = now + STORAGE_PATIENCE end
  if waited < FIRST_WAIT or now < (queue.patient_until or 0) then return false end

  local waiting = pool:count("arrived") - head.ticket + 1
  local finishing = (pool:count("finished") - head.finished) / waited
  -- The usual traffic, and nothing moves: so it looks while the database fails over.
  if finishing == 0 and waiting / waited <= 2 * pool:read_usual_rate() and not queue.patient_until then
    queue.patient_until = now + STALL_PATIENCE
    return false
  end
  local arriving = measure_arrivals(queue, waited)
  return arriving > 0 and waiting > pool.workers + math.max(0, finishing - arriving) * LONGEST_DRAIN
end

--- Whether an overloaded site refuses it. The oldest go first (head drop), so the greater the rush, the shorter the wait.
---@param queue Queue
---@param waited number
---@return boolean
local function is_surplus(queue, waited)
  local longest = math.max(SHORTEST_WAIT, math.min(FIRST_WAIT, VISITOR_PATIENCE - queue.page_seconds))
  return waited > longest or queue.last - queue.first >= 2 * queue.pool.workers
end

---@param queue Queue
---@param head Waiter
---@return boolean? is_admitted nil if it has to wait on
local function decide(queue, head)
  local pool, waited = queue.pool, ngx.now() - head.arrived_at
  local is_overloaded = head.came_in_overload or pool:is_overloaded() or is_standing(queue, head)
  if is_overloaded and is_surplus(queue, waited) then
    pool:mark_overloaded()
    return false
  end
  if pool:take_worker(head.arrived_at) then return true end
  if waited > LONGEST_WAIT then return false end
  return nil
end

--- Admits or refuses waiters in the order in which they came.
---@param queue Queue
local function advance(queue)
  local first_before = queue.first
  while queue.first <= queue.last do
    local head = queue.waiters[queue.first]
    head.is_admitted = decide(queue, head)
    if head.is_admitted ~= nil or queue.first > first_before then head.bell:post() end
    if head.is_admitted == nil then return end
    queue.waiters[queue.first] = nil
    queue.first = queue.first + 1
  end
  queue.patient_until = nil
end

---@param queue Queue
---@return boolean is_admitted
local function wait_for_worker(queue)
  local pool, length = queue.pool, queue.last - queue.first + 1
  pool:refresh(length > 0)
  if length == 0 and pool:take_worker(ngx.now()) then return true end

  ---@type Waiter
  local waiter = {
    arrived_at = ngx.now(),
    ticket = pool:draw_ticket(),
    finished = pool:count("finished"),
    came_in_overload = pool:is_overloaded(),
    bell = semaphore.new(),
  }
  queue.last = queue.last + 1
  queue.waiters[queue.last] = waiter
  while waiter.is_admitted == nil do
    -- The first one keeps looking, because a worker that another process of nginx releases rings no bell here.
    waiter.bell:wait(queue.waiters[queue.first] == waiter and 0.01 or LONGEST_WAIT)
    advance(queue)
  end
  return waiter.is_admitted
end

---@param probe_file string
function php_queue.start(probe_file)
  Pool.release_orphans()
  storage.start(probe_file)
end

--- Waits for a worker of the pool that `$php_pool` names, or answers 503. `$held_pool` outlasts internal redirects.
function php_queue.enter()
  if ngx.var.held_pool ~= "" then return end
  local file = ngx.var.php_pool
  queues[file] = queues[file]
    or { pool = Pool.new(file), waiters = {}, first = 1, last = 0, judged_at = 0, page_seconds = 0 }
  -- An upload that is still under way needs no worker.
  ngx.req.read_body()
  if wait_for_worker(queues[file]) then
    ngx.var.held_pool = file
    return
  end
  ngx.header["Retry-After"] = RETRY_AFTER
  ngx.header["Cache-Control"] = "no-store"
  ngx.header["X-Nonet-Busy"] = 1
  return ngx.exit(ngx.HTTP_SERVICE_UNAVAILABLE)
end

--- Gives the request's worker to the next one.
function php_queue.leave()
  local queue = queues[ngx.var.held_pool]
  if not queue then return end
  ngx.var.held_pool = ""
  queue.pool:release_worker()
  local seconds = queue.first <= queue.last and tonumber(ngx.var.upstream_response_time)
  if seconds then queue.page_seconds = (queue.page_seconds + seconds) / 2 end
  advance(queue)
end

return php_queue
