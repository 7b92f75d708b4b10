-- FREE: deletes each lock that the sender took. It only vacates one that has waiters, or whose term the clock has not
-- passed, because the next record's first term is this server's time.
-- ARGV: from 3 on, the session and the irx__free_mode of each lock.
--#include lock_plain.lua

local EARLY_MS = 100 -- a term that is further ahead follows a step of the clock, and a sweep deletes its record

-- Nothing unless the sender took every lock in this epoch, and none has a member table.
local function plain_terms()
    local terms, tables = {}, {}
    for at = 1, (#KEYS - 1) / 2 do
        local session, held = ARGV[2 * at + 1], try('HMGET', KEYS[2 * at], 'incarnation', 'session', 'term', 'epoch')
        terms[at], tables[at] = tonumber(held[3]), KEYS[2 * at + 1]
        if held[1] ~= session or (held[2] ~= session and held[2] ~= '') or held[4] ~= ARGV[2] or not terms[at] then
            return nil
        end
    end
    return try('EXISTS', unpack(tables)) == 0 and terms
end

if is_plain and may_delete(KEYS[2]) then
    local terms = plain_terms()
    local now, text, least = plain_store()
    if terms and now then
        local answers, deleted, highest = {ARGV[2]}, {}, 0
        for at = 1, #terms do
            if terms[at] < now or terms[at] < least then
                answers[at + 1], deleted[#deleted + 1], highest = DONE, KEYS[2 * at], math.max(highest, terms[at])
            end
        end
        if #deleted == 0 or type(try('DEL', unpack(deleted))) == 'number' then
            for at = 1, #terms do
                answers[at + 1] = answers[at + 1] or
                    try('HSET', KEYS[2 * at], 'session', '', 'process', '', 'label', '') ~= 0 and UNKNOWN or
                    terms[at] - now < EARLY_MS and EARLY or DONE
            end
            if #deleted > 0 then
                try('HDEL', KEYS[1], unpack(deleted))
            end
            if #deleted > 0 and highest >= least then
                try('HSET', KEYS[1], 'least_term', text)
            end
            return answers
        end
    end
end

--#include lock_common.lua

return run(function()
    primary()
    local stored = call('HMGET', store_key, 'epoch', 'least_term')
    local epoch, least, deleted, now = stored[1] or present_epoch(), tonumber(stored[2]) or 0, {}, nil
    local answers = each_lock(epoch, UNKNOWN, function(at)
        local session, mode = ARGV[2 * at + 1], ARGV[2 * at + 2]
        local held = call('HMGET', record_key, 'incarnation', 'session', 'term', 'epoch')
        local is_own = held[2] == session and (held[4] == epoch or mode ~= '0')
        if held[1] ~= session or not (is_own or held[2] == '') then
            return DONE
        end
        local fields, lead = call('HLEN', members_key), held[3] - least
        if lead >= 0 then -- otherwise the clock has passed the term before
            now = now or unix_ms()
            lead = held[3] - now
        end
        if fields <= 2 and lead < 0 then
            if fields > 0 then
                delete(members_key)
            end
            delete(record_key)
            deleted[#deleted + 1] = record_key
            return DONE
        end
        if is_own then
            call('HSET', record_key, 'session', '', 'process', '', 'label', '', 'epoch', mode == '2' and epoch or held[4])
            if fields > 2 then
                hint()
            end
        end
        return fields <= 2 and lead < EARLY_MS and EARLY or DONE
    end)
    if #deleted > 0 then
        redis.pcall('HDEL', store_key, unpack(deleted))
        raise_least_term(now or 0, least)
    end
    return answers
end)
