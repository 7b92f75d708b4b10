-- Included by the scripts of direct locks (ledger/lock_batch.h), never run alone.
--
-- KEYS: the store's identity, perhaps the key for WAIT, and then the record and the members of each lock.
-- ARGV: 1 namespace, 2 epoch, then the script's own. The answer is the epoch and, if that is the sender's, an
-- element for each lock.
--
-- The store's hash has a field for each lock's record, with the Unix time from which a sweep should look at it.
--#include record.lua
--#include identity.lua
--#include least_term.lua

local first_key = 3 - #KEYS % 2
replicas_key = first_key == 3 and KEYS[2]

local function has_rows()
    return call('HLEN', members_key) > 2 -- #joins and #version are no rows
end

local function delete(key)
    if may_delete(key) then
        return call('DEL', key)
    elseif key == record_key then
        return call('HDEL', key, 'value', 'used', unpack(FIELDS))
    end
    local fields = call('HGETALL', key)
    for at = 1, #fields, 2 do
        call('HDEL', key, fields[at])
    end
end

-- An error makes `on_error` that lock's answer, and does not stop the others.
local function each_lock(epoch, on_error, body)
    local answers = {epoch}
    for at = first_key, epoch == ARGV[2] and #KEYS or 0, 2 do
        record_key, members_key = KEYS[at], KEYS[at + 1]
        local done, result = pcall(body, #answers)
        answers[#answers + 1] = done and result or on_error
    end
    return answers
end
