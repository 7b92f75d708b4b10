-- Shared by all operations; included, never run alone. Decides how a record and the epoch are found and
-- answered.
--
-- KEYS are 1 the record, 2 the members, 3 the store's identity, 4 the members' log, and perhaps 5, which is written
-- whatever happens: the server then has something for its replicas (WAIT), also where a script only reads.
-- ARGV[1] is the namespace, ARGV[2] the sender's epoch. The last of ARGV is the database's number (none on a
-- cluster), followed by the commands that connect.lua found scripts to lack: "2", "0 INFO TIME". Every answer is
-- {status, epoch, join, record or nil, members version or nil, members or nil, published value or nil}.
-- An eighth part says that the members are only those that changed (members.lua), or, if it is their number, only
-- the front (front.lua).
--
-- A script makes all its checks first and then one decisive write; what follows that write (PUBLISH, a
-- second key) goes through redis.pcall and may fail. So an error reply says: surely not applied.

local FORMAT = 1
local FIELDS = {
    'format', 'incarnation', 'term', 'session', 'process', 'label', 'beat', 'hold', 'protocol',
    'takeover', 'presence_seen', 'epoch', 'successor', 'value_term', 'value_index', 'list',
    'voters',
}
-- Of the election at hand; batch.lua moves them on.
local record_key, members_key, log_key = KEYS[1], KEYS[2], KEYS[4]
local table_version = nil
local replicas_key = KEYS[5]
local namespace = ARGV[1]
local store_key = namespace .. ':store'
local database, lacking = string.match(table.remove(ARGV), '^(%d*)(.*)$')

local function lacks(command)
    return string.find(lacking, command, 1, true)
end

-- Ends the script with this reply, from any depth.
local function stop(reply)
    error({reply = reply}, 0)
end

-- As redis.call; a refusal ends the script with the server's own words, a key of another type with its name.
local function call(...)
    local reply = redis.pcall(...)
    if type(reply) == 'table' and reply.err then
        if string.find(reply.err, 'WRONGTYPE', 1, true) then
            stop({'FOREIGN', (select(2, ...)), 'it is not a hash'})
        end
        -- Redis 6.2 puts the place in the script before its words.
        stop({err = (string.gsub(reply.err, '^@user_script: ?%d+: %-?', ''))})
    end
    return reply
end

local function run(body)
    local done, result = pcall(function()
        if replicas_key then
            call('HSET', replicas_key, 'asked', 1)
        end
        return body()
    end)
    if done then
        return result
    end
    if type(result) == 'table' and result.reply then
        return result.reply
    end
    error(result, 0)
end

-- The values of FIELDS, or nil where there is no record.
local function read_fields()
    local list = call('HMGET', record_key, unpack(FIELDS))
    if not list[1] then
        if call('EXISTS', record_key) == 1 then
            stop({'FOREIGN', record_key, 'it has no field "format"'})
        end
        return nil
    end
    return list
end

-- A table by field name with the list under `fields`, or nil where there is no record.
local function read_record()
    local list = read_fields()
    if not list then
        return nil
    end
    local record = {fields = list, ours = tonumber(list[1]) == FORMAT}
    for index, field in ipairs(FIELDS) do
        record[field] = list[index]
        record.ours = record.ours and list[index] ~= false
    end
    return record
end

-- Is the published value newer than "term/index", which the sender has? Values of a later term are later.
local function is_newer(record, known)
    local term, index = string.match(known, '^(%d+)/(%d+)$')
    local stored_term, stored_index = tonumber(record.value_term), tonumber(record.value_index)
    if not term or not stored_term or not stored_index then
        return false
    end
    term, index = tonumber(term), tonumber(index)
    return stored_term > term or stored_term == term and stored_index > index
end

-- `value_known` is the version of the sender's published value; nil leaves the value out.
local function answer(status, epoch, join, value_known)
    if not value_known then
        return {status, epoch, join, read_fields() or false, false, false, false}
    end
    local record, value = read_record(), false
    if record and record.ours and is_newer(record, value_known) then
        value = call('HGET', record_key, 'value')
    end
    return {status, epoch, join, record and record.fields or false, false, false, value}
end

-- Where scripts may not call TIME, the time left until a known instant tells the same, to the millisecond.
local function unix_us()
    if not lacks('TIME') then
        local time = call('TIME')
        return time[1] * 1000000 + time[2]
    end
    local far_ms = '9000000000000'
    if call('EXISTS', store_key) == 0 then
        call('HSET', store_key, 'run_id', '')
    end
    call('PEXPIREAT', store_key, far_ms)
    local left_ms = call('PTTL', store_key)
    call('PERSIST', store_key)
    return (far_ms - left_ms) * 1000
end

local function unix_ms()
    return math.floor(unix_us() / 1000)
end

local function presence_channel(process)
    return namespace .. ':presence:' .. process
end

local function is_present(process)
    return process ~= '' and call('PUBSUB', 'NUMSUB', presence_channel(process))[2] > 0
end

-- As irx__session_is_steady. The presence of such a holder is never recorded as seen.
local function is_steady(session)
    return string.find(session, '^........9e71d58.........10b51ed6$')
end

-- Redis shares its channels among the databases, so each has its own.
local function broadcast(bytes)
    redis.pcall('PUBLISH', record_key .. ':changed' .. (database == '' and '' or ':' .. database), bytes)
end

-- Tells the others that something changed; they read. Not being able to is no failure.
local function hint()
    broadcast('')
end
