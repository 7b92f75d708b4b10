-- RENEW: the holder's next beat. The answer to a renewal that holds is the integer presence_seen alone; the
-- sender knows the rest, since it wrote it. Where it may not know it (an epoch of before, a list or a published
-- value whose writing had no answer), the record comes back.
-- ARGV: 3 incarnation, 4 term, 5 session, 6 beat, 7 hold, 8 process, 9 version of the published value that it
-- knows, 10 the beat of its copy if the renewal changes nothing else in that copy, or ""; under protocol quorum also:
-- 11 the encoded BEAT, which all members get, 12 the list in force and, only where that list is to be written, 13 its
-- voters.
--#include record.lua
--#include identity.lua
--#include batch.lua

-- Each field costs the server time. Those left out here change only together with the beat or the session.
local function is_as_copied()
    local held = call('HMGET', record_key, 'format', 'incarnation', 'term', 'session', 'beat', 'epoch', 'list',
        'value_term', 'value_index')
    return held[5] == ARGV[10] and held[1] == '1' and held[2] == ARGV[3] and held[3] == ARGV[4] and
        held[4] == ARGV[5] and held[6] == ARGV[2] and held[7] and held[8] and held[9] and
        held[8] .. '/' .. held[9] == ARGV[9]
end

local now

return run_each(function(epoch)
    if epoch ~= ARGV[2] then
        return answer('EPOCH', epoch, 0)
    end
    now = now or string.format('%.0f', unix_ms())
    if ARGV[10] ~= '' and is_as_copied() then
        call('HSET', record_key, 'beat', ARGV[6], 'used', now)
        return is_steady(ARGV[5]) and 0 or 1
    end
    local held = call('HMGET', record_key, 'format', 'incarnation', 'term', 'session', 'beat', 'epoch',
        'protocol', 'list', 'value_term', 'value_index', 'process', 'presence_seen', 'hold')
    if not held[1] then
        return answer(read_record() and 'STALE' or 'ABSENT', epoch, 0)
    end
    local own = tonumber(held[1]) == FORMAT and held[2] == ARGV[3] and held[3] == ARGV[4] and
        held[4] == ARGV[5] and ARGV[5] ~= ''
    local whole = held[8] and held[9] and held[10]
    if not own or not whole or not (tonumber(held[5]) and tonumber(ARGV[6]) > tonumber(held[5])) then
        return answer('STALE', epoch, 0)
    end
    local quorum, list = held[7] == 'quorum', held[8]
    -- Once seen it stays so: this renewal may land after the death of who sent it, and must not hide that.
    local was_seen = held[11] == ARGV[8] and held[12] == '1'
    local steady = is_steady(ARGV[5])
    local seen = not steady and (was_seen or is_present(ARGV[8])) and 1 or 0
    local changes = {'beat', ARGV[6]}
    if not was_seen or held[13] ~= ARGV[7] or ARGV[13] then
        changes = {'beat', ARGV[6], 'hold', ARGV[7], 'process', ARGV[8], 'presence_seen', seen}
    end
    if quorum and ARGV[13] then
        list = ARGV[12]
        changes[9], changes[10], changes[11], changes[12] = 'list', list, 'voters', ARGV[13]
    end
    if steady and held[6] ~= epoch then
        table.insert(changes, 'epoch')
        table.insert(changes, epoch)
    end
    call('HSET', record_key, 'used', now, unpack(changes))
    if quorum and ARGV[11] then
        broadcast(ARGV[11])
    end
    local known = held[6] == epoch and held[9] .. '/' .. held[10] == ARGV[9] and
        (not quorum or list == ARGV[12])
    return known and seen or answer('OK', epoch, 0)
end)
