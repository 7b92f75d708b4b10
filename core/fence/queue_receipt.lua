-- Makes an adding request take effect once, however often it arrives. The script in the middle is the add behind its fence, so a
-- leader that was deposed after its add still learns that the jobs exist.
--
-- A sending process has a hash beside the register. Each of its open calls has a lane to itself, and a number that is higher than
-- those of the lane's earlier calls: the sender's monotonic microseconds, in 16 digits. The field LANE holds the latest number, followed
-- by that call's reply. The scripts of a transaction keep their numbers and replies in the fields LANE.PART, and LANE then ends with
-- the last PART, behind a byte that MessagePack never uses.
--
-- KEYS end with the registers. The last of ARGV is one word, because each costs the client time: the number, the sender's 16
-- characters, the field, a space and the token.
local word = table.remove(ARGV)
local space = word:find(' ', 33, true)
local number, field = word:sub(1, 16), word:sub(33, space - 1)
local receipts, lane = KEYS[#KEYS] .. ':receipts:' .. word:sub(17, 32), field:match('^%d+')
local latest = redis.call('HGET', receipts, lane)
local latest_us, now_us = latest and tonumber(latest:sub(1, 16)), tonumber(number)

-- Once an hour is enough to keep each receipt for a day. It comes first, so that a user without the permission adds nothing.
local HOUR_US, KEPT_MS = 3600000000, '90000000'
if not latest or latest_us < now_us - now_us % HOUR_US then
    if redis.call('PEXPIRE', receipts, KEPT_MS) == 0 then
        redis.call('HSET', receipts, lane, '0')
        redis.call('PEXPIRE', receipts, KEPT_MS)
    end
elseif latest_us > now_us then
    return redis.error_reply('ERR interrex: this is a late copy of an add that has ended')
elseif latest_us == now_us then
    local receipt = field == lane and latest or redis.call('HGET', receipts, field)
    if receipt and receipt:sub(1, 16) == number then
        return (cmsgpack.unpack(receipt:sub(17)))
    end
end

for _ = 1, {registers} do
    ARGV[#ARGV + 1] = word:sub(space + 1)
end
local reply = (function()
{script}
end)()
if type(reply) == 'table' and reply.err then
    return reply
end
-- Those of a small transaction are left for the next to overwrite.
local PARTS, PARTS_KEPT = '\193', 100
local last_part = latest_us ~= now_us and latest and latest:sub(17, 17) == PARTS and tonumber(latest:sub(18))
for part = PARTS_KEPT, last_part or 0 do
    redis.pcall('HDEL', receipts, lane .. '.' .. part) -- the add must not fail now
end
if field == lane then
    redis.call('HSET', receipts, lane, number .. cmsgpack.pack(reply or false))
else
    redis.call('HSET', receipts, lane, number .. PARTS .. field:sub(#lane + 2), field, number .. cmsgpack.pack(reply or false))
end
return reply
