-- SWEEP, in two calls, because a script has to declare its keys. Without locks, it answers with the epoch and the names
-- of some that are due. With those, it deletes the ones that are abandoned.
-- ARGV: 3 to 6 as in lock_abandoned.lua, 7 what the names begin with.
--#include lock_plain.lua
--#include lock_common.lua
--#include lock_abandoned.lua

local NAMES_MAX, SAMPLE = 64, 1000

local function list_due(epoch, now)
    local fields = call('HLEN', store_key) > SAMPLE and redis.pcall('HRANDFIELD', store_key, SAMPLE, 'WITHVALUES')
    if not fields or fields.err then
        fields = call('HGETALL', store_key)
    end
    local names, prefix = {epoch}, namespace .. ':{' .. ARGV[7]
    for at = 1, #fields, 2 do
        if #names <= NAMES_MAX and string.sub(fields[at], 1, #prefix) == prefix and
            (tonumber(fields[at + 1]) or 0) < now then
            names[#names + 1] = string.sub(fields[at], #namespace + 3, -2)
        end
    end
    return names
end

-- While the clock is behind the least term, no release deletes its record, so a sweep has to.
local function is_unused(record, now)
    if not record then
        return not has_live_rows('')
    end
    return record.ours and (now > tonumber(record.term) or now < least_term()) and record.value_term == '0' and
        (record.session == '' and not has_rows() or is_abandoned(record, now))
end

return run(function()
    local epoch, now = present_epoch(), unix_ms()
    if #KEYS < first_key then
        return list_due(epoch, now)
    end
    return each_lock(identified_epoch(string.sub(redis.sha1hex(epoch .. now), 1, 32)), UNKNOWN, function()
        local done, unused = pcall(function() return is_unused(read_record(), now) end)
        if done and unused then
            local term = tonumber(call('HGET', record_key, 'term')) or 0
            delete(members_key)
            delete(record_key)
            raise_least_term(term + 1)
            call('HDEL', store_key, record_key)
        else
            call('HSET', store_key, record_key, string.format('%.0f', now + ARGV[3] / 2000000))
        end
        return DONE
    end)
end)
