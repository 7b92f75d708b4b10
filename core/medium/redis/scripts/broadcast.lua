-- Included. Channels are shared by a server's databases, so each database has its own. Release 504ac8a knows only
-- the shared one: it gets a copy while it listens, announced so that newer members skip it (see channels.c).
-- `plain`, if given, replaces bytes that such a member would not understand.
local function broadcast(shared, database, bytes, plain)
    if database == '' then
        return redis.pcall('PUBLISH', shared, plain or bytes)
    end
    local counts = redis.pcall('PUBSUB', 'NUMSUB', shared, shared .. ':copy')
    if not counts.err and counts[2] > counts[4] then
        redis.pcall('PUBLISH', shared .. ':copy', '')
        redis.pcall('PUBLISH', shared, plain or bytes)
    end
    return redis.pcall('PUBLISH', shared .. ':' .. database, bytes)
end
