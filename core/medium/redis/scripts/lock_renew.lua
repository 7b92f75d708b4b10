-- RENEW: stores the next beat of each lock that the sender holds in this epoch, and says whether it has waiters.
-- ARGV: 3 beat, then the session of each lock.
--#include lock_plain.lua
--#include lock_common.lua

return run(function()
    local used, beat = string.format('%.0f', unix_ms()), tonumber(ARGV[3])
    return each_lock(present_epoch(), function(at)
        local held = call('HMGET', record_key, 'format', 'session', 'epoch', 'beat')
        if held[1] ~= '1' or held[2] ~= ARGV[3 + at] or held[3] ~= ARGV[2] or tonumber(held[4]) >= beat then
            return FAILED
        end
        call('HSET', record_key, 'beat', ARGV[3], 'used', used)
        return has_rows() and CONTENDED or DONE
    end)
end)
