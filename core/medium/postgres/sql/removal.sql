-- Included by leave.sql and strike.sql after `removed`, never run alone. Removes the member rows of its sessions from
-- each election that it names, which must be locked, and notifies that election's channel.
written AS (
    UPDATE {ledger} AS l SET
        members = l.members - removed.sessions,
        members_version = GREATEST(l.members_version + 1, store.now_us)
    FROM removed, store
    WHERE l.name = removed.name
    RETURNING l.*
),
hinted AS MATERIALIZED (
    SELECT pg_notify(removed.channel, ''),
--#include commit.sql
    FROM written JOIN removed ON removed.name = written.name
)
SELECT
    q.index - 1,
    CASE
        WHEN store.present <> $1::text THEN 'EPOCH'
        WHEN (SELECT count(*) FROM hinted) >= 0 THEN 'OK'
    END,
    store.present,
    0,
--#include record.sql
--#include members.sql
