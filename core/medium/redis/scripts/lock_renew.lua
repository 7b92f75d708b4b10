-- RENEW: stores the next beat of each lock that the sender holds, carries it into this epoch, and says whether it has waiters.
-- ARGV: 3 beat, 4 process, then the session of each lock.
--#include lock_plain.lua
--#include lock_common.lua

return run(function()
    local used, beat = string.format('%.0f', unix_ms()), tonumber(ARGV[3])
    return each_lock(present_epoch(), UNKNOWN, function(at)
        local held = call('HMGET', record_key, 'format', 'session', 'beat')
        if held[1] ~= '1' or held[2] ~= ARGV[4 + at] or tonumber(held[3]) >= beat then
            return FAILED
        end
        call('HSET', record_key, 'beat', ARGV[3], 'used', used, 'epoch', ARGV[2], 'process', ARGV[4])
        return has_rows() and CONTENDED or DONE
    end)
end)
