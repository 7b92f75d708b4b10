-- Included before lock_common.lua. Redis makes a script's functions anew for each call, which costs more than a batch of
-- free locks. So TAKE and FREE begin with that case. Before any write, they leave whatever differs from it, or fails, to
-- the general code that follows.
local KEYS, ARGV, try = KEYS, ARGV, redis.pcall
local UNKNOWN, DONE, EARLY, CONTENDED, FAILED = 0, -1, -2, -4, -5 -- irx__item_status, negated
local is_plain = #KEYS % 2 == 1 and not string.find(ARGV[#ARGV], ' ', 1, true) -- no WAIT, and no command is lacking

-- The time, the same as a string, and the least term. Nothing unless this is the primary of the sender's epoch.
local function plain_store()
    local replication, stored = try('INFO', 'replication'), try('HMGET', KEYS[1], 'epoch', 'replid', 'least_term')
    local time = try('TIME')
    if stored[1] == ARGV[2] and stored[2] and time[1] and type(replication) == 'string' and
        string.find(replication, '\nrole:master', 1, true) and
        string.find(replication, 'master_replid:' .. stored[2] .. '\r', 1, true) then
        local text = time[1] .. string.format('%03d', time[2] / 1000)
        return tonumber(text), text, tonumber(stored[3]) or 0
    end
end

-- The documented ACL has no DEL.
local has_del = nil
local function may_delete(key)
    if has_del == nil then
        has_del = rawget(redis, 'acl_check_cmd') and select(2, pcall(redis.acl_check_cmd, 'DEL', key)) == true or false
    end
    return has_del
end
