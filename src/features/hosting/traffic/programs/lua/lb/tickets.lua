-- Written by Nonet. Finds out whether a request without an answer has reached its web server. `tickets.ts` says why.
local tickets = {}

-- A closed connection shows at once. Web servers remember a ticket for twice as long.
local LATEST_SECONDS = 5

local REQUEST = "GET /.nonet/withdraw HTTP/1.0\r\nX-Nonet-Ticket: %s\r\n\r\n"

--- Takes the current request back. The answer allows a repeat, so the web server's certificate is verified.
---@param attempt Attempt
---@param certified_name string
---@return boolean is_withdrawn whether it has not run there, and never will
function tickets.withdraw(attempt, certified_name)
  local seconds_left = attempt.begun + LATEST_SECONDS - ngx.now()
  if seconds_left <= 0 then return false end
  local socket = ngx.socket.tcp()
  socket:settimeout(math.ceil(seconds_left * 1000))
  local head = socket:connect(attempt.server.address, attempt.server.backup_port)
    and socket:sslhandshake(false, certified_name, true)
    and socket:send(REQUEST:format(ngx.var.ticket))
    and socket:receiveuntil("\r\n\r\n")()
  socket:close()
  local unseen_for = head and tonumber(head:match("\nX%-Nonet%-Unseen%-For: ([%d.]+)"))
  ngx.update_time()
  return (unseen_for or 0) > ngx.now() - attempt.begun
end

return tickets
