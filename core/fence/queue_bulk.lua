-- Adds several jobs in one call, which checks the fence once and sends the queue's keys once. The binding puts fence.lua
-- and ADDERS before this text, as for feed.lua.
--
-- KEYS: those of each adder.
-- ARGV: 1 in MessagePack, a list for each job: its arguments, and then the number of its adder.
-- Answers {each job's reply or the text of its error, the numbers of the jobs that failed}.
local at = 1
for _, adder in ipairs(ADDERS) do
    adder.keys = {unpack(KEYS, at, at + adder[1] - 1)}
    at = at + adder[1]
end

local replies, failed = {}, {}
for _, arguments in ipairs((cmsgpack.unpack(ARGV[1]))) do
    local adder = ADDERS[tonumber(table.remove(arguments))]
    local done, reply = pcall(adder[2], adder.keys, arguments)
    local cause = type(reply) == 'table' and reply.err or (not done and tostring(reply))
    replies[#replies + 1] = cause or reply or false
    failed[#failed + 1] = cause and #replies or nil
end

-- A client may send a failed call again, as after READONLY. So the call fails only if it has added nothing.
if #failed == #replies then
    return redis.error_reply(replies[1])
end
return {replies, failed}
