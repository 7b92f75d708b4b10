-- Included after record.lua by the operations that read or change the member table. Decides whether a sender gets
-- the whole table, its front (front.lua) or only the rows that changed.
--
-- A large table has a log in log_key. The log is only a cache: every access may fail, and without it the whole table
-- is sent. A change of '#version' that was not logged breaks the chain, and has the same effect.
-- A sender whose ACL forbids that key repeats record_key in its place.
--
--   head         "<table's version> <page number>", then the newest entries
--   page:<n>     earlier entries, in a ring
--   reader:<xx>  "<reader> <version last sent to it>", by the first two digits of the reader's id
--   census       see census.lua
--   front        see front.lua
--
-- An entry is ";<version before the change>:", then " <session>" for each row that changed.

local LARGE = 16 -- rows
local PAGES = 32
local PAGE_BYTES = 1600 -- 32 changes of one row each
local CHANGES_BYTES = 65536 -- also keeps the sessions within what unpack can pass

local function members_version()
    table_version = table_version or call('HGET', members_key, '#version') or '0'
    return table_version
end

-- Grows with every change and does not begin anew when the table was lost.
local function next_version()
    return string.format('%.0f', math.max(unix_us(), tonumber(members_version()) + 1))
end

local function member_count()
    return math.max(call('HLEN', members_key) - 2, 0) -- #joins and #version are no rows
end

local function log_call(command, ...)
    return log_key ~= record_key and redis.pcall(command, log_key, ...)
end

local function log_field(name)
    local text = log_call('HGET', name)
    return type(text) == 'string' and text or ''
end

-- The page number and the entries of the head, if the log leads up to this version.
local function log_head(version)
    local head = log_field('head')
    local _, last, logged, page = string.find(head, '^(%d+) (%d+)')
    if logged == version then
        return tonumber(page), string.sub(head, last + 1)
    end
end

-- Field by field, because the documented ACL has no DEL.
local function drop_log()
    if log_call('EXISTS') ~= 1 then
        return
    end
    local fields = {'head', 'census', 'front'}
    for page = 0, PAGES - 1 do
        fields[#fields + 1] = 'page:' .. page
    end
    for slot = 0, 255 do
        fields[#fields + 1] = string.format('reader:%02x', slot)
    end
    log_call('HDEL', unpack(fields))
end

-- To be called once these rows have changed and '#version' is `version`. True if the table is large.
local function log_change(sessions, version)
    local before = members_version()
    table_version = version
    if member_count() < LARGE then
        drop_log()
        return false
    end
    local page, entries = log_head(before)
    local fields = {}
    if not page then
        page, entries = 0, ''
    elseif #entries >= PAGE_BYTES then
        fields = {'page:' .. page % PAGES, entries}
        page, entries = page + 1, ''
    end
    local head = version .. ' ' .. page .. entries .. ';' .. before .. ': ' .. table.concat(sessions, ' ')
    log_call('HSET', 'head', head, unpack(fields))
    return true
end

-- The same after a removal, which has not written the version yet.
local function note_removal(sessions, version)
    redis.pcall('HSET', members_key, '#version', version)
    return log_change(sessions, version)
end

-- The entries that lead from `base` to the present version, or nil if the log does not have them all.
local function entries_since(base)
    local head, entries = log_head(members_version())
    local page, mark, later = head, ';' .. base .. ':', ''
    while page and entries ~= '' and #later < CHANGES_BYTES do
        local at = string.find(entries, mark, 1, true)
        if at then
            return string.sub(entries, at) .. later
        end
        page, later = page - 1, entries .. later
        entries = page >= 0 and head - page <= PAGES and log_field('page:' .. page % PAGES) or ''
    end
end

-- The present state of each row that changed since `base`: the rows that exist, as HGETALL lists them, and
-- {the versions passed, the sessions removed, the number of all rows}. Nil where the whole table is no longer.
local function changes_since(base, count)
    local entries = base ~= '' and entries_since(base)
    local sessions, seen = {}, {}
    for session in string.gmatch(entries or '', ' (%x+)') do
        if not seen[session] then
            seen[session], sessions[#sessions + 1] = true, session
        end
    end
    if #sessions == 0 or #sessions > count then
        return nil
    end
    local rows, removed = {}, {}
    for index, row in ipairs(call('HMGET', members_key, unpack(sessions))) do
        if row then
            rows[#rows + 1] = sessions[index]
            rows[#rows + 1] = row
        else
            removed[#removed + 1] = sessions[index]
        end
    end
    return rows, {(string.gsub(entries, ' %x+', '')), table.concat(removed), count}
end

-- A process with several members in the election pipelines their requests, and all of them name the version that it
-- had before the first reply. It therefore names itself as a reader, and each reply continues the previous one.
local function advance_reader(reader, known)
    local slot = 'reader:' .. string.sub(reader, 1, 2)
    local owner, sent = string.match(log_field(slot), '^(%x+) (%d+)$')
    local base = owner == reader and sent or known
    if base ~= members_version() then
        log_call('HSET', slot, reader .. ' ' .. members_version())
    end
    return base
end

--#include front.lua

-- As `answer`, with what a sender that has version `known` lacks of the member table. `reader` may be empty, or
-- "?<session>" if the front will do for that member.
local function answer_with_members(status, epoch, join, known, value_known, reader)
    local reply = answer(status, epoch, join, value_known)
    local version, base = members_version(), known
    reply[5] = version
    local takes_front = string.sub(reader, 1, 1) == '?'
    if version == known and not takes_front then -- a front also depends on who leads
        return reply
    end
    local count = member_count()
    if takes_front then
        reply[6] = front_for(string.sub(reader, 2), count)
        reply[8] = reply[6] and count
    elseif count >= LARGE then
        base = reader ~= '' and advance_reader(reader, known) or known
        if base == version then
            return reply
        end
        reply[6], reply[8] = changes_since(base, count)
    end
    reply[6] = reply[6] or call('HGETALL', members_key)
    return reply
end
