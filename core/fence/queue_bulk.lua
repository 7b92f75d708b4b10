-- Adds several jobs in one call, which checks the fence once and sends the queue's keys once. The binding puts fence.lua
-- and ADDERS before this text, as for feed.lua.
--
-- KEYS: those of each adder.
-- ARGV: for each job the number of its adder, the number of its arguments, and those.
-- Answers {each job's reply or the text of its error, the numbers of the jobs that failed}.
local at = 1
for _, adder in ipairs(ADDERS) do
    adder.keys = {unpack(KEYS, at, at + adder[1] - 1)}
    at = at + adder[1]
end

local replies, failed = {}, {}
at = 1
while ARGV[at] do
    local adder, last = ADDERS[tonumber(ARGV[at])], at + 1 + tonumber(ARGV[at + 1])
    local done, reply = pcall(adder[2], adder.keys, {unpack(ARGV, at + 2, last)})
    local cause = type(reply) == 'table' and reply.err or (not done and tostring(reply))
    replies[#replies + 1] = cause or reply or false
    failed[#failed + 1] = cause and #replies or nil
    at = last + 1
end

-- A client may send a failed call again, as after READONLY. So the call fails only if it has added nothing.
if #failed == #replies then
    return redis.error_reply(replies[1])
end
return {replies, failed}
