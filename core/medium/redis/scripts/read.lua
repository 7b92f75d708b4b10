-- READ: the record and, where the sender's copies are old, the member table and the published value. Where all
-- is as the sender has it, under its own epoch, but perhaps for the beat, the answer is one word.
-- ARGV: 3 key and 4 beat of the sender's copy (see copy.lua), 5 its members version, 6 version of its value,
-- 7 its id as a reader (see members.lua).
--#include record.lua
--#include identity.lua
--#include members.lua
--#include copy.lua
--#include batch.lua

return run_each(function(epoch)
    if epoch ~= ARGV[2] then
        return answer_with_members('EPOCH', epoch, 0, ARGV[5], ARGV[6], ARGV[7])
    end
    return brief(ARGV[3], ARGV[4], ARGV[5]) or
        answer_with_members(read_record() and 'OK' or 'ABSENT', epoch, 0, ARGV[5], ARGV[6], ARGV[7])
end)
