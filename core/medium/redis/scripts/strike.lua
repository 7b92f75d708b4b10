-- STRIKE: removes the rows of members whose presence ended. Members without a process have none to end.
-- Where there is none to remove it is answered as a READ is.
-- ARGV: 3 key and 4 beat of the sender's copy (see copy.lua), 5 its members version, 6 version of its value,
-- 7 its id as a reader (see members.lua), 8 the processes in that version of a small table, or "".
--#include record.lua
--#include identity.lua
--#include members.lua
--#include census.lua
--#include copy.lua
--#include batch.lua

-- Lua passes a few thousand arguments at most. What is over is struck the next time.
local CHUNK = 1000

local function absent(processes)
    local found = {}
    for first = 1, #processes, CHUNK do
        local channels = {}
        for at = first, math.min(first + CHUNK - 1, #processes) do
            channels[#channels + 1] = presence_channel(processes[at])
        end
        local counts = call('PUBSUB', 'NUMSUB', unpack(channels))
        for index = 1, #channels do
            if counts[2 * index] == 0 then
                found[#found + 1] = processes[first + index - 1]
            end
        end
    end
    return found
end

-- By the text that lists them. Elections of a batch mostly have the same processes.
local all_present = {}

local function all_are_known_present()
    local listed = ARGV[8] ~= '' and ARGV[5] == members_version() and ARGV[8] or select(2, last_census())
    if listed and all_present[listed] == nil then
        local processes = {}
        for process in string.gmatch(listed, '%S+') do
            processes[#processes + 1] = process
        end
        all_present[listed] = #absent(processes) == 0
    end
    return listed and all_present[listed]
end

local function gone_sessions()
    local gone = {}
    if all_are_known_present() then
        return gone
    end
    local processes, sessions_of = take_census()
    for _, process in ipairs(absent(processes)) do
        for _, session in ipairs(sessions_of[process]) do
            if #gone < CHUNK then
                gone[#gone + 1] = session
            end
        end
    end
    return gone
end

return run_each(function(epoch)
    if epoch ~= ARGV[2] then
        return answer_with_members('EPOCH', epoch, 0, ARGV[5], ARGV[6], ARGV[7])
    end
    local gone = gone_sessions()
    if #gone > 0 then
        read_record()
        local version = next_version()
        call('HDEL', members_key, unpack(gone))
        note_removal(gone, version)
        hint()
    end
    return brief(ARGV[3], ARGV[4], ARGV[5]) or answer_with_members('OK', epoch, 0, ARGV[5], ARGV[6], ARGV[7])
end)
