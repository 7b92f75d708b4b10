-- Refuses the write of a leader that was deposed meanwhile. Stands before the script that writes, in one text.
-- The last of KEYS is the resource's register, the last of ARGV the writer's token; what follows sees neither.
do
    local register, token = table.remove(KEYS), table.remove(ARGV)
    local held = register and token and redis.call('GET', register)
    -- Nearly every write has the token that is there already, and needs no parsing.
    if not held or held ~= token then
        local function read(text)
            local term, incarnation = string.match(text or '', '^([1-9]%d*)%-(%x+)$')
            if term and #incarnation == 32 and tonumber(term) <= 9007199254740991 then
                return tonumber(term), incarnation, term
            end
        end
        local term, incarnation, digits = read(token)
        if not register or not term then
            return redis.error_reply('ERR interrex: the last of KEYS must be a register, and the last of ARGV a ' ..
                'fencing token, "term-incarnation"')
        end
        local held_term, held_incarnation, held_digits = read(held)
        if held and not held_term then
            return redis.error_reply('ERR interrex: ' .. register .. ' should be a register of fencing tokens, and ' ..
                'holds something else')
        end
        if held and (term < held_term or (term == held_term and incarnation ~= held_incarnation)) then
            return redis.error_reply('FENCED ' .. register .. ' has seen a write of term ' .. held_digits ..
                (term == held_term and ' by another incarnation' or '') .. ': the leader of term ' .. digits ..
                ' may write no more')
        end
        redis.call('SET', register, token)
    end
end
