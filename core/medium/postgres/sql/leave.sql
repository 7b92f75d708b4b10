-- LEAVE of one or many members of one election, with one write of the member table.
-- $1 epoch, $2 name, $3 members version, $4 channel of the election, $5 sessions.
--#include store.sql
--#include locked.sql
q AS MATERIALIZED (
    SELECT index, CASE WHEN index = 1 THEN $3::bigint ELSE -1 END AS members_version
    FROM generate_series(1, cardinality($5::text[])) AS index
),
removed AS MATERIALIZED (
    SELECT locked.name, $4::text AS channel, $5::text[] AS sessions
    FROM locked, store
    WHERE store.present = $1::text AND locked.members ?| $5::text[]
),
--#include removal.sql
    NULL
--#include answer.sql
CROSS JOIN q
ORDER BY q.index
