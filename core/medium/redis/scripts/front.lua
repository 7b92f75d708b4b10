-- Included by members.lua. A member that is far from leading needs only the front: its own row, the leader's, and
-- a few candidates that joined before it. The log's field `front` lists where to look for those. Each row
-- is checked when it is sent, so the list may be of any age.

local FRONT_FROM = 32 -- rows; also the length of the list
local FRONT_ROWS = 8

-- The join number of a candidate that has a presence.
local function standing(row)
    return tonumber(string.match(row or '', '^(%d+) %x+ 1 '))
end

local function list_front()
    local fields, sessions, joins = call('HGETALL', members_key), {}, {}
    for index = 1, #fields, 2 do
        joins[fields[index]] = standing(fields[index + 1])
        sessions[#sessions + 1] = joins[fields[index]] and fields[index] or nil
    end
    table.sort(sessions, function(one, other) return joins[one] < joins[other] end)
    local listed = table.concat(sessions, ' ', 1, math.min(#sessions, FRONT_FROM))
    log_call('HSET', 'front', listed)
    return listed
end

-- FRONT_ROWS listed candidates that joined before `join`, as HGETALL lists them; nil if there are fewer.
local function rows_before(join, listed)
    local sessions, rows = {}, {}
    for session in string.gmatch(listed, '%x+') do
        sessions[#sessions + 1] = #sessions < FRONT_FROM and session or nil
    end
    for index, row in ipairs(#sessions > 0 and call('HMGET', members_key, unpack(sessions)) or {}) do
        if (standing(row) or join) < join then
            rows[#rows + 1] = sessions[index]
            rows[#rows + 1] = row
        end
        if #rows == 2 * FRONT_ROWS then
            return rows
        end
    end
end

local function add_row(rows, session, row)
    for index = 1, #rows, 2 do
        row = rows[index] ~= session and row
    end
    if row then
        rows[#rows + 1] = session
        rows[#rows + 1] = row
    end
end

-- The rows to send to this member, or nil if it needs the whole table. Rank means nothing to an observer, or to a
-- member that has no row.
local function front_for(session, count)
    if count < FRONT_FROM then
        return nil
    end
    local own, rows = call('HGET', members_key, session), {}
    local join = tonumber(string.match(own or '', '^(%d+) [%x-]+ 1 '))
    if join then
        rows = rows_before(join, log_field('front')) or rows_before(join, list_front())
    end
    if rows then
        local holder = call('HGET', record_key, 'session') or ''
        add_row(rows, session, own)
        add_row(rows, holder, call('HGET', members_key, holder))
    end
    return rows
end
