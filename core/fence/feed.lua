-- A feed's position, which moves only together with its jobs. Every write replaces a stamp that is never used again, and
-- applies only on the stamp that its sender last saw. So a write that is sent twice, or that a seek has overtaken, adds
-- nothing, whatever became of its jobs.
--
-- The binding puts `local ADDERS = {{key_count, function(KEYS, ARGV) <the queue library's script> end}, ...}` before this
-- text, and the owner puts fence.lua before both.
--
-- KEYS: 1 the feed's hash; 2 to 4 the queue's wait, paused and prioritized; then the keys of each adder.
-- ARGV: 1 the operation, 2 the election's name, 3 a new stamp. If a space and the sender's Unix milliseconds follow the
-- operation, the queue's workers are checked too.
--   read:    nothing more.
--   create:  4 the sender's Unix milliseconds, which are the feed's first start.
--   age:     answers for how many seconds this server has kept its data at least.
--   checkpoints: answers the source's checkpoints, of which argument 2 is "latest" or "all".
--   unfence: deletes the fence's register, which is key 5.
--   seek:    does that too. 4 the position, 5 the number of seeks that its sender has read, so that a late one cannot undo a
--            newer one; 6 and 7 the numbers of seeks and of events to count on from if nothing is stored; 8, if given, the
--            position that must still be stored.
--   stop:    4 the reason, 5 the number of seeks at which it was found.
--   write:   4 the expected stamp, 5 the digest of the last event, 6 a reason to stop after it, or ""; 7 in MessagePack, a list
--            for each item, with its position, checkpoints and number of jobs, followed by one for each job, as in queue_bulk.lua.
--            An item with -1 jobs only gives a starting position.
-- Answers {waiting jobs, stamp, position, election, number of seeks, refused position, cause, number of events, digest, reason
-- of a stop, number of those events that were starting positions, since when no worker has taken the due jobs, the first
-- start until a job or a seek}, with "" for what is absent.
local FORMAT = '1'
-- Version 0.5 knows no stop. But it refuses to run under another election's name, and its seek restores the name.
local STOPPED = ' (stopped until a seek)'
local key, election, stamp = KEYS[1], ARGV[2], ARGV[3]
local operation, now = ARGV[1]:match('^(%l+) ?(%d*)$')
local stored = redis.call('HMGET', key, 'format', 'stamp', 'position', 'refused', 'added', 'seek', 'events', 'election', 'starts',
    'checkpoints', 'createdAt')
if stored[1] and stored[1] ~= FORMAT then
    return redis.error_reply('ERR interrex: ' .. key .. ' has a format of a later version: upgrade this instance')
end

-- A digest is stored behind its stamp, so that a write of version 0.5 voids it.
local function place(position, seeks, events)
    redis.call('HSET', key, 'format', FORMAT, 'election', election, 'stamp', stamp, 'seek', seeks, 'position', position,
        'refused', '', 'added', 0, 'cause', '', 'events', events, 'digest', stamp .. '*', 'stop', '')
end

-- The first start is stored behind its stamp too, so that any change voids it unless it is kept, also one of version 0.9.
local created_stamp, created_at = (stored[11] or ''):match('^(.*) (%d+)$')

local function keep_created_at(time)
    created_stamp, created_at = stamp, time
    redis.call('HSET', key, 'createdAt', stamp .. ' ' .. time)
end

local function stop(reason)
    redis.call('HSET', key, 'stamp', stamp, 'election', election .. STOPPED, 'stop', reason)
end

local function age()
    local server, commands = redis.pcall('INFO', 'server'), redis.pcall('INFO', 'commandstats')
    if type(server) ~= 'string' or type(commands) ~= 'string' or commands:find('cmdstat_flush') then
        return 0
    end
    return math.max((tonumber(server:match('uptime_in_seconds:(%d+)')) or 0) - 1, 0)
end

-- The checkpoints are words, of which a ring of fields keeps the last megabyte. They count only while they end at the stored
-- position, so a seek or a write of version 0.7 voids them.
local PAGE_BYTES, PAGES = 512, 2048

local function checkpoint_bytes()
    local bytes, position = (stored[10] or ''):match('^(%d+) (.*)$')
    return position == stored[3] and tonumber(bytes) or 0
end

local function page_field(page)
    return string.format('checkpoints:%d', page % PAGES)
end

local function add_checkpoints(words, position)
    local bytes, from = checkpoint_bytes(), 1
    while from <= #words do
        local used, field = bytes % PAGE_BYTES, page_field(math.floor(bytes / PAGE_BYTES))
        local part = words:sub(from, from + PAGE_BYTES - used - 1)
        redis.call('HSET', key, field, (used > 0 and redis.call('HGET', key, field) or '') .. part)
        bytes, from = bytes + #part, from + #part
    end
    if bytes > 0 then
        redis.call('HSET', key, 'checkpoints', string.format('%d %s', bytes, position))
    end
end

local function read_checkpoints(most_pages)
    local last = math.ceil(checkpoint_bytes() / PAGE_BYTES) - 1
    local first, pages = math.max(last - most_pages + 1, 0), {}
    for page = first, last do
        pages[#pages + 1] = redis.call('HGET', key, page_field(page)) or ''
    end
    local words = table.concat(pages)
    return first > 0 and words:sub((words:find(' ', 1, true) or 0) + 1) or words
end

-- Why the job was refused, or nil.
local function add(arguments)
    local adder = ADDERS[tonumber(table.remove(arguments))]
    local done, result = pcall(adder[2], adder.keys, arguments)
    if type(result) == 'table' and result.err then
        return result.err
    elseif not done then
        return tostring(result)
    elseif result == -5 then
        return 'its parent job does not exist'
    elseif type(result) == 'number' and result < 0 then
        return 'the queue answered with the code ' .. result
    end
end

-- Redis has no rollback. So the jobs before a refused one stay, and are counted: the next attempt at that item skips them.
local function write()
    local lists = cmsgpack.unpack(ARGV[7])
    -- Only a script's first write can fail for lack of memory.
    redis.call('HSET', key, 'stamp', stamp)
    local at = 5
    for _, adder in ipairs(ADDERS) do
        adder.keys = {unpack(KEYS, at, at + adder[1] - 1)}
        at = at + adder[1]
    end
    local position, refused, added = stored[3], stored[4], tonumber(stored[5])
    local events = tonumber(stored[7]) or 0
    local checkpoints, has_jobs = {}, false
    at = 1
    while lists[at] do
        local item, words, count = lists[at][1], lists[at][2], tonumber(lists[at][3])
        at, has_jobs = at + 1, has_jobs or count > 0
        for job = 1, count do
            local cause = (item ~= refused or job > added) and add(lists[at])
            if cause then
                redis.call('HSET', key, 'position', position, 'refused', item, 'added', job - 1, 'cause', cause,
                    'events', events)
                add_checkpoints(table.concat(checkpoints), position)
                return
            end
            at = at + 1
        end
        checkpoints[#checkpoints + 1] = words
        if item ~= position then
            position, refused, events = item, '', events + 1
            if count < 0 then
                stored[9] = tostring(redis.call('HINCRBY', key, 'starts', 1))
            end
        end
    end
    redis.call('HSET', key, 'position', position, 'refused', refused, 'cause', '', 'events', events, 'digest', stamp .. ARGV[5])
    add_checkpoints(table.concat(checkpoints), position)
    if created_stamp == stored[2] and not has_jobs then
        keep_created_at(created_at)
    end
    if ARGV[6] ~= '' then
        stop(ARGV[6])
    end
    return {stamp, position, election, stored[6], refused, '', string.format('%d', events), ARGV[5], ARGV[6]}
end

local function read()
    local fields = redis.call('HMGET', key, 'stamp', 'position', 'election', 'seek', 'refused', 'cause', 'events', 'digest', 'stop')
    local last_stamp, name, digest = fields[1] or '', fields[3] or '', fields[8] or ''
    fields[8] = digest:sub(1, #last_stamp) == last_stamp and digest:sub(#last_stamp + 1)
    if name:sub(-#STOPPED) == STOPPED then
        fields[3] = name:sub(1, -#STOPPED - 1)
    else
        fields[9] = false
    end
    return fields
end

-- The queue's other keys have the same prefix, and so are in the same slot of a cluster.
local function queue_key(name)
    return KEYS[2]:sub(1, -#'wait' - 1) .. name
end

-- Only a worker moves a job out of `delayed`. Both libraries score it with 4096 times its time, plus a counter.
local function next_due_job()
    local id = redis.call('LINDEX', KEYS[2], -1) or redis.call('ZRANGE', KEYS[4], 0, 0)[1]
    if id then
        return id
    end
    local first = redis.call('ZRANGE', queue_key('delayed'), 0, 0, 'WITHSCORES')
    return first[1] and tonumber(first[2]) / 4096 <= tonumber(now) and first[1]
end

-- A dead worker's jobs stay in `active`, but their locks expire. A live worker soon clears those, so the newest are enough.
local function is_running(active)
    for _, id in ipairs(active) do
        if redis.call('EXISTS', queue_key(id .. ':lock')) == 1 then
            return true
        end
    end
    return false
end

local function is_paused()
    return redis.call('HGET', queue_key('meta'), 'paused') or redis.call('EXISTS', queue_key('meta-paused')) == 1
end

-- Workers renew a key while they check for stalled jobs, which is optional. Once it was seen, its absence shows that they have
-- gone, although a limiter's key outlives them and the application may remove jobs. The second result is whether it was seen.
local function have_workers_gone(were_checking, are_working)
    local are_checking = redis.call('EXISTS', queue_key('stalled-check')) == 1
    were_checking = are_checking or (were_checking and not are_working)
    return were_checking and not are_checking, were_checking
end

-- It changes when the job is taken or removed. Its place in the queue would also change when another is put before it.
-- Bull makes it active one request before it stores `processedOn`.
local function job_state(id, active)
    local times = redis.call('HMGET', queue_key(id), 'timestamp', 'processedOn')
    return (times[1] or '') .. '/' .. (times[2] or '') .. (id == active[1] and '/active' or '')
end

-- Healthy workers often leave a job for a moment, which is not worth a new report of the feed.
local UNTAKEN_REPORTED_MS = 60000

-- Since when jobs have been due, and no worker has taken or run any. The job that is next is remembered, to notice workers
-- that come and go between two calls. An idle queue causes no write.
local function untaken_since()
    local before = redis.call('HMGET', key, 'untakenAt', 'nextJob', 'nextJobState', 'workersChecked')
    local active = redis.call('LRANGE', queue_key('active'), 0, 99)
    local is_busy = is_running(active)
    local has_limiter = redis.call('EXISTS', queue_key('limiter')) == 1
    local has_moved = tonumber(before[1]) and before[2] and job_state(before[2], active) ~= before[3]
    -- Under a rate limit, short jobs are seldom seen running.
    local have_gone, were_checking = have_workers_gone(before[4] == '1', is_busy or (has_limiter and has_moved))
    local is_limited = has_limiter and not have_gone
    local id = not is_limited and not is_busy and (next_due_job() or active[1])
    local after = {'', '', '', were_checking and '1' or ''}
    if id and not is_paused() then
        local continues = tonumber(before[1]) and before[2] and (have_gone or not has_moved)
        after[1], after[2], after[3] = continues and before[1] or now, id, job_state(id, active)
    end
    for index, value in ipairs(after) do
        if value ~= (before[index] or '') then
            -- Not HDEL, which succeeds without memory, and would then let the jobs' writes pass too.
            redis.call('HSET', key, 'untakenAt', after[1], 'nextJob', after[2], 'nextJobState', after[3],
                'workersChecked', after[4])
            break
        end
    end
    return after[1] ~= '' and now - after[1] >= UNTAKEN_REPORTED_MS and after[1] or ''
end

-- A former primary would answer with old data, so a request that has written nothing must fail there too.
local function from_primary(answer)
    local probe = redis.pcall('HDEL', key, '')
    return type(probe) == 'table' and probe.err:find('READONLY', 1, true) and probe or answer
end

-- Before a write, whose jobs no worker can have taken yet. A refused command, as under an ACL, must not fail the feed.
local is_checked, untaken_at = false, ''
if now ~= '' and stored[1] then
    is_checked, untaken_at = pcall(untaken_since)
end

local fields
if operation == 'write' and stored[2] == ARGV[4] then
    fields = write()
elseif operation == 'age' then
    return from_primary(age())
elseif operation == 'checkpoints' then
    return from_primary(read_checkpoints(ARGV[2] == 'all' and PAGES or 2))
elseif operation == 'create' and not stored[1] then
    place('', 0, 0)
    keep_created_at(ARGV[4])
elseif operation == 'stop' and stored[6] == ARGV[5] and stored[8] == election then
    redis.call('HSET', key, 'digest', stamp .. (read()[8] or ''))
    stop(ARGV[4])
elseif operation == 'seek' and (stored[6] or '0') == ARGV[5] and (not ARGV[8] or ARGV[8] == (stored[3] or '')) then
    place(ARGV[4], (stored[6] or ARGV[6]) + 1, stored[7] or ARGV[7])
    redis.call('DEL', KEYS[5])
elseif operation == 'unfence' then
    redis.call('DEL', KEYS[5])
end

local answer = {redis.call('LLEN', KEYS[2]) + redis.call('LLEN', KEYS[3]) + redis.call('ZCARD', KEYS[4])}
for index, value in ipairs(fields or read()) do
    answer[index + 1] = value or ''
end
answer[#answer + 1] = stored[9] or ''
answer[#answer + 1] = is_checked and untaken_at or ''
answer[#answer + 1] = answer[2] == created_stamp and created_at or ''
return fields and answer or from_primary(answer)
