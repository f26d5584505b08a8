-- Written by Nonet. Tells whether the shared storage stands still, as it does during its failover.
local storage = {}

local STALL_SECONDS = 1
-- nginx itself stops at the first file on such a storage. Its requests all arrive once it goes on.
local BLOCKED_SECONDS = 2.5
local AFTERMATH_SECONDS = 10

local probe_file = ""
---@type number?
local probing_since = nil
local probed_at, awake_at, blocked_at = 0, 0, 0

--- Runs in a thread. Truncating a file needs the NFS server, the end of its grace period, and DRBD.
---@param path string
function storage.truncate(path)
  local file = io.open(path, "w")
  if file then file:close() end
end

local function note_awake()
  if ngx.now() - awake_at > BLOCKED_SECONDS then blocked_at = ngx.now() end
  awake_at = ngx.now()
end

---@param path string an empty file on the storage
function storage.start(path)
  ngx.update_time()
  probe_file, awake_at = path, ngx.now()
  assert(ngx.timer.every(1, note_awake))
end

local function run_probe()
  local ok, failure = ngx.run_worker_thread("storage", "storage", "truncate", probe_file)
  if not ok then ngx.log(ngx.ERR, "cannot probe the storage: ", failure) end
  probing_since, probed_at = nil, ngx.now()
end

--- The storage is probed only while somebody asks, so a stall shows a second after the first call.
---@return boolean
function storage.is_stalled()
  local now = ngx.now()
  note_awake()
  if not probing_since and now - probed_at > 0.5 and ngx.timer.at(0, run_probe) then probing_since = now end
  return now - (probing_since or now) > STALL_SECONDS or now - blocked_at < AFTERMATH_SECONDS
end

return storage
