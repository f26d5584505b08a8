-- Written by Nonet. Counts the busy workers of a PHP-FPM pool, across all processes of nginx.
local shared = ngx.shared.php_pools

---@class Pool
---@field file string its configuration
---@field workers number
---@field keys table<string, string>
---@field read_at number
---@field finished_before integer
local Pool = {}
Pool.__index = Pool

local READ_SECONDS = 2
-- After that long, PHP-FPM ends an idle worker.
local IDLE_SECONDS = 10

--- Gives back the workers that a killed process of nginx had taken.
function Pool.release_orphans()
  for _, key in ipairs(shared:get_keys(0)) do
    local pid, id = key:match("^(%d+) (.+)")
    local process = pid and io.open("/proc/" .. pid .. "/stat")
    if process then
      process:close()
    elseif pid and shared:add("released " .. key, true, 10) then
      shared:incr("busy " .. id, -(shared:get(key) or 0))
      shared:delete(key)
    end
  end
end

---@param file string
---@return Pool
function Pool.new(file)
  -- Short, because nginx hashes a key at each use.
  local id = ngx.md5(file):sub(1, 10)
  local keys = { own = ngx.worker.pid() .. " " .. id }
  for _, name in ipairs({ "busy", "arrived", "finished", "oldest", "overloaded", "peak", "growing", "usual" }) do
    keys[name] = name .. " " .. id
  end
  return setmetatable({ file = file, keys = keys, workers = 0, read_at = 0, finished_before = 0 }, Pool)
end

--- A pool whose size is unknown keeps PHP-FPM's own queue.
---@param path string
---@return number
local function read_workers(path)
  local file = io.open(path)
  if not file then return math.huge end
  local text = file:read("*a") or ""
  file:close()
  return tonumber(text:match(".*\npm%.max_children *= *(%d+)")) or math.huge
end

---@param has_queue boolean
function Pool:refresh(has_queue)
  local seconds = ngx.now() - self.read_at
  if seconds < READ_SECONDS then return end
  local finished = self:count("finished")
  if not has_queue then
    local rate = (finished - self.finished_before) / seconds
    shared:set(self.keys.usual, math.max(0.8 * self:read_usual_rate(), rate), 60)
  end
  self.workers, self.read_at, self.finished_before = read_workers(self.file), ngx.now(), finished
end

---@return number requests a second that it finished before anybody had to wait
function Pool:read_usual_rate()
  return shared:get(self.keys.usual) or 0
end

---@param counter "arrived"|"finished"
---@return integer
function Pool:count(counter)
  return shared:get(self.keys[counter]) or 0
end

---@return integer number of a request that has to wait
function Pool:draw_ticket()
  return shared:incr(self.keys.arrived, 1, 0)
end

--- On demand, PHP-FPM starts only one worker for all connections that come at once. So a pool grows by one every 20 ms.
---@param busy integer
---@return boolean
function Pool:grow_to(busy)
  if busy == 1 then return true end
  local peak = shared:get(self.keys.peak) or 0
  if busy > peak and not shared:add(self.keys.growing, true, 0.02) then return false end
  if 2 * busy > peak then shared:set(self.keys.peak, math.max(busy, peak), IDLE_SECONDS) end
  return true
end

--- Takes a worker, unless none is free or another process of nginx has an older request.
---@param arrived_at number
---@return boolean
function Pool:take_worker(arrived_at)
  local oldest = shared:get(self.keys.oldest) or math.huge
  if oldest < arrived_at - 0.1 then return false end
  local busy = shared:incr(self.keys.busy, 1, 0)
  if busy > self.workers or not self:grow_to(busy) then
    shared:incr(self.keys.busy, -1)
    if arrived_at <= oldest then shared:set(self.keys.oldest, arrived_at, 0.05) end
    return false
  end
  if oldest == arrived_at then shared:delete(self.keys.oldest) end
  shared:incr(self.keys.own, 1, 0)
  return true
end

function Pool:release_worker()
  shared:incr(self.keys.own, -1)
  shared:incr(self.keys.busy, -1)
  shared:incr(self.keys.finished, 1, 0)
end

--- It counts as overloaded until two seconds after the last refusal.
function Pool:mark_overloaded()
  shared:set(self.keys.overloaded, true, 2)
end

---@return boolean
function Pool:is_overloaded()
  return shared:get(self.keys.overloaded) == true
end

return Pool
