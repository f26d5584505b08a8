-- Written by Nonet. Ends this process's connections to a machine that is gone. nginx would wait a minute for each of
-- their answers; after an error it asks another web server. It has no setting for TCP_USER_TIMEOUT.
local ffi = require("ffi")

local connections = {}

ffi.cdef([[
  int getpeername(int descriptor, void *address, unsigned int *length);
  int shutdown(int descriptor, int how);
  int getdtablesize(void);
]])
local SocketAddress = ffi.typeof("struct { uint16_t family; uint8_t port[2]; uint8_t ip[4]; uint8_t zero[8]; }")
local AF_INET, SHUT_RDWR = 2, 2
local MOST_DESCRIPTORS = 65536

---@param address string IPv4
---@param port integer
function connections.cut(address, port)
  local peer, length = SocketAddress(), ffi.new("unsigned int[1]")
  for descriptor = 0, math.min(ffi.C.getdtablesize(), MOST_DESCRIPTORS) - 1 do
    length[0] = ffi.sizeof(peer)
    if ffi.C.getpeername(descriptor, peer, length) == 0 and peer.family == AF_INET then
      local found = string.format("%d.%d.%d.%d", peer.ip[0], peer.ip[1], peer.ip[2], peer.ip[3])
      if found == address and peer.port[0] * 256 + peer.port[1] == port then ffi.C.shutdown(descriptor, SHUT_RDWR) end
    end
  end
end

return connections
