-- Makes an adding request take effect once, however often it arrives. The script in the middle is the add behind its fence, so a
-- leader that was deposed after its add still learns that the jobs exist.
--
-- A sending process has a hash beside the register. Each of its open calls has a lane to itself, and a number that is higher than
-- those of the lane's earlier calls: the sender's Unix microseconds. The field LANE holds the latest number. The field LANE.PART
-- holds a number and its reply, for each script of the call.
--
-- KEYS end with the registers. The last of ARGV is "TOKEN SENDER LANE.PART NUMBER", in one word because each costs the client time.
local token, sender, part, lane, number = table.remove(ARGV):match('^(%S+) (%x+) ((%d+)%.%d+) (%d+)$')
local receipts, head = KEYS[#KEYS] .. ':receipts:' .. sender, number .. ' '
local latest, receipt = unpack(redis.call('HMGET', receipts, lane, part))
local latest_us, now_us = tonumber(latest), tonumber(number)
if latest and latest_us > now_us then
    return redis.error_reply('ERR interrex: this is a late copy of an add that has ended')
elseif receipt and receipt:sub(1, #head) == head then
    return (cmsgpack.unpack(receipt:sub(#head + 1)))
end

-- Once an hour is enough to keep each receipt for a day. It comes first, so that a user without the permission adds nothing.
local HOUR_US, KEPT_MS = 3600000000, '90000000'
if not latest or latest_us < now_us - now_us % HOUR_US then
    redis.call('HSET', receipts, lane, latest or '0')
    redis.call('PEXPIRE', receipts, KEPT_MS)
end

for _ = 1, {registers} do
    ARGV[#ARGV + 1] = token
end
local reply = (function()
{script}
end)()
if type(reply) ~= 'table' or not reply.err then
    redis.call('HSET', receipts, lane, number, part, head .. cmsgpack.pack(reply or false))
end
return reply
