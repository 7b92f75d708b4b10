-- Run on every new connection for commands: finds out what scripts may call here, compares the store's identity,
-- gives the epoch, and tries what a claim will need, so that a missing right is told now and not in an election.
-- KEYS[1] is the store's identity. ARGV: 1 namespace, 2 fresh epoch, 3 the text of INFO, or "" at first.
-- Answers {epoch, version, maxmemory, eviction policy, cluster enabled, the server's run_id, the commands that
-- scripts must do without, the server's time, the writer's and the server's time in the epoch's sighting or ""},
-- or the word INFO: "call me again with that text".
--#include record.lua
--#include identity.lua

-- Whether the server itself refuses what `try` calls. A right that the user lacks stays an error.
local function is_barred(try)
    local done, failure = pcall(try)
    local words = not done and type(failure) == 'table' and failure.reply and failure.reply.err or ''
    if string.find(words, 'NOPERM') or string.find(words, 'user executing') or string.find(words, 'ACL') then
        stop(failure.reply)
    end
    return not done
end

local function need(name, try)
    if is_barred(try) then
        stop({err = 'BARRED ' .. name})
    end
end

-- A proxy may answer INFO with placeholders, which would hide a failover.
local function identifies_itself()
    local run_id, replid
    local barred = is_barred(function()
        run_id, replid = field(info('server'), 'run_id'), field(info('replication'), 'master_replid')
    end)
    return not barred and string.find(run_id or '', '[^0]') and string.find(replid or '', '[^0]')
end

return run(function()
    if ARGV[3] ~= '' then
        handed_info, lacking = ARGV[3], ' INFO'
    elseif not identifies_itself() then
        return {ok = 'INFO'}
    end
    local epoch = identified_epoch(ARGV[2])
    need('PUBSUB NUMSUB', function() is_present('none') end)
    need('PUBLISH', function() call('PUBLISH', presence_channel('none'), '') end)
    if is_barred(unix_us) then
        lacking = lacking .. ' TIME'
        unix_us()
    end
    call('EXISTS', store_key)
    local sighting = call('HGET', store_key, 'sighting')
    call('HGETALL', store_key)
    call('HLEN', store_key)
    call('HDEL', store_key, 'none')
    local memory, server = info('memory'), info('server')
    local sighted, by_writer, by_server = string.match(sighting or '', '^(%x+) (%d+) (%d+)$')
    return {
        epoch,
        field(server, 'redis_version') or '',
        field(memory, 'maxmemory') or '0',
        field(memory, 'maxmemory_policy') or '',
        field(info('cluster'), 'cluster_enabled') or '0',
        field(server, 'run_id') or '',
        lacking,
        string.format('%.0f', unix_ms()),
        sighted == epoch and by_writer or '',
        sighted == epoch and by_server or '',
    }
end)
