-- LEAVE of many members of one election, with one write of the member table.
-- $1 epoch, $2 name, $3 members version, $4 channel of the election, $5 sessions.
--#include store.sql
--#include locked.sql
written AS (
    UPDATE {ledger} AS l SET
        members = l.members - $5::text[],
        members_version = GREATEST(l.members_version + 1, store.now_us)
    FROM locked, store
    WHERE l.name = locked.name AND store.present = $1::text AND locked.members ?| $5::text[]
    RETURNING l.*
),
hinted AS MATERIALIZED (
    SELECT pg_notify($4::text, ''),
--#include commit.sql
    FROM written
),
q AS MATERIALIZED (
    SELECT index, CASE WHEN index = 1 THEN $3::bigint ELSE -1 END AS members_version
    FROM generate_series(1, cardinality($5::text[])) AS index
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
    NULL
--#include answer.sql
CROSS JOIN q
ORDER BY q.index
