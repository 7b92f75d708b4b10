-- Included after members.lua. Keeps what a scan of a large table found in the log's field `census`, so that the
-- next STRIKE, and the next JOIN that finds the table full, need not scan the same version again:
-- "<version> <1 if a row has no process, else 0>", then " <process>" for each distinct process.

-- Whether a row lacks a process, and the processes as a text; nil if this version was not scanned.
local function last_census()
    local census = log_field('census')
    local _, last, version, flag = string.find(census, '^(%d+) ([01])')
    if version == members_version() then
        return flag == '1', string.sub(census, last + 1)
    end
end

-- Scans the table. Returns the distinct processes, the sessions of each, and the sessions without a process.
local function take_census()
    local fields = call('HGETALL', members_key)
    local processes, sessions_of, without = {}, {}, {}
    for index = 1, #fields, 2 do
        local session = fields[index]
        local process = string.sub(session, 1, 1) ~= '#' and string.match(fields[index + 1], '^%d+ ([%x-]+) [01] ')
        if process == '-' then
            without[#without + 1] = session
        elseif sessions_of[process] then
            table.insert(sessions_of[process], session)
        elseif process then
            processes[#processes + 1], sessions_of[process] = process, {session}
        end
    end
    if #fields / 2 - 2 >= LARGE then
        local flag = #without > 0 and ' 1 ' or ' 0 '
        log_call('HSET', 'census', members_version() .. flag .. table.concat(processes, ' '))
    end
    return processes, sessions_of, without
end
