-- LEAVE: removes the sender's member row. A large table is not sent to a member that leaves it, and the
-- others are told '-' instead of a hint, so that only the leader and the first standbys read (see bus.c).
-- ARGV: 3 members version known, 4 session.
--#include record.lua
--#include identity.lua
--#include members.lua

return run(function()
    local epoch = present_epoch()
    if epoch ~= ARGV[2] then
        return answer_with_members('EPOCH', epoch, 0, ARGV[3], nil, '')
    end
    read_record()
    local version, large = next_version(), false
    if call('HDEL', members_key, ARGV[4]) == 1 then
        large = note_removal({ARGV[4]}, version)
        broadcast(large and '-' or '')
    end
    return large and answer('OK', epoch, 0) or answer_with_members('OK', epoch, 0, ARGV[3], nil, '')
end)
