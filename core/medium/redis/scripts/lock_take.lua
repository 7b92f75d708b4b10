-- TAKE: makes the sender the holder of each lock that is free or abandoned. Answers with the term, with a status, or
-- with the holder's {session, term, beat, hold, label, process}.
-- ARGV: 3 to 6 as in lock_abandoned.lua, 7 beat, 8 process, 9 label, 10 takeover, then the session of each lock.
--#include lock_plain.lua

local function write_record(key, session, term, used)
    return type(try('HSET', key, 'format', '1', 'incarnation', session, 'term', term, 'session', session, 'epoch', ARGV[2],
        'process', ARGV[8], 'label', ARGV[9], 'beat', ARGV[7], 'hold', ARGV[3], 'protocol', 'lease',
        'takeover', ARGV[10], 'presence_seen', '0', 'successor', '', 'value_term', '0', 'value_index', '0',
        'list', '0', 'voters', '', 'used', used)) == 'number'
end

if is_plain and try('EXISTS', unpack(KEYS, 2)) == 0 then
    local now, used, least = plain_store()
    if now and now >= least then
        -- Here the least term costs no command, and it spares most releases one.
        local answers, index, due = {ARGV[2]}, {'least_term', used}, string.format('%.0f', now + ARGV[3] / 1000000)
        for at = 1, (#KEYS - 1) / 2 do
            answers[at + 1] = write_record(KEYS[2 * at], ARGV[10 + at], used, used) and now or FAILED
            index[2 * at + 1], index[2 * at + 2] = KEYS[2 * at], due
        end
        try('HSET', KEYS[1], unpack(index))
        return answers
    end
end

-- One lock, whose holder is subscribed to this very server. A refusal writes nothing, so it needs no identity.
if is_plain and #KEYS == 3 then
    local held = try('HMGET', KEYS[2], 'session', 'term', 'beat', 'hold', 'label', 'process', 'epoch', 'format')
    if held[8] == '1' and held[7] == ARGV[2] and held[1] ~= '' and held[6] and
        (try('PUBSUB', 'NUMSUB', ARGV[1] .. ':presence:' .. held[6])[2] or 0) > 0 then
        return {ARGV[2], {unpack(held, 1, 6)}}
    end
end

--#include lock_common.lua
--#include lock_abandoned.lua

-- Terms must stay close to the clock, from which they continue if the record is lost. A term that is further
-- ahead rises once per millisecond at most.
local LEAD_MS = 10

-- The term that follows what is stored, or else nil and the answer.
local function next_term(now, first)
    local record = read_record()
    if not record or not record.ours or record.term + 2 >= 2 ^ 53 then
        return not record and not has_rows() and first, CONTENDED
    end
    if record.session ~= '' or has_rows() then
        if not is_abandoned(record, now) then
            local lives = record.session ~= '' and (record.process == '' or is_present(record.process))
            local holder = {record.session, record.term, record.beat, record.hold, record.label, record.process}
            return nil, lives and holder or CONTENDED
        end
        delete(members_key)
    end
    local is_early = record.term - now >= LEAD_MS and tonumber(call('HGET', record_key, 'used')) == now
    return not is_early and math.max(first, record.term + 1), EARLY
end

-- A restart changes the replication id too, so an unchanged one spares the rest of the comparison.
-- The least term comes with the same command.
local function checked_epoch()
    local stored = call('HMGET', store_key, 'epoch', 'replid', 'least_term')
    local is_same = stored[2] and string.find(primary(), 'master_replid:' .. stored[2] .. '\r', 1, true)
    return is_same and stored[1] or identified_epoch(ARGV[11]), tonumber(stored[3]) or 0
end

return run(function()
    local now, epoch, least = unix_ms(), checked_epoch()
    local first = math.max(now, least)
    local used, due, index = string.format('%.0f', now), string.format('%.0f', now + ARGV[3] / 1000000), {}
    local answers = each_lock(epoch, FAILED, function(at)
        local session, term, refusal = ARGV[10 + at], first, nil
        if call('EXISTS', record_key, members_key) > 0 then
            term, refusal = next_term(now, first)
        end
        if not term then
            return refusal
        end
        if not write_record(record_key, session, string.format('%.0f', term), used) then
            return FAILED
        end
        index[#index + 1], index[#index + 2] = record_key, due
        return term
    end)
    if #index > 0 then
        redis.pcall('HSET', store_key, unpack(index))
    end
    return answers
end)
