-- JOIN of many members of one election, with one write of the member table. Rows and numbers are as in join.sql.
-- BUSY asks for join.sql, which alone creates the election's row or gives up a member's.
-- $1 epoch, $2 name, $3 members version, $4 channel of the election or null, $5 most members; of each member: $6
-- session, $7 join number or 0, $8 the row but for that number, $9 term and $10 index of the published value.
--#include store.sql
--#include locked.sql
-- The concatenation decompresses the table, once for all lookups.
stood AS MATERIALIZED (
    SELECT locked.members || '{}' AS members, locked.joins FROM locked, store WHERE store.present = $1::text
),
asked AS MATERIALIZED (
    SELECT asked.*, (SELECT members FROM stood) ->> asked.session AS was
    FROM unnest($6::text[], $7::bigint[], $8::text[], $9::bigint[], $10::bigint[])
        WITH ORDINALITY AS asked (session, brought, rest, value_term, value_index, index)
),
admitted AS MATERIALIZED (
    SELECT *, COALESCE(substring(was FROM '^([0-9]{1,15}) ')::bigint, NULLIF(brought, 0)) AS own
    FROM (SELECT *, count(*) FILTER (WHERE was IS NULL) OVER (ORDER BY index) AS place FROM asked) AS queued
    WHERE EXISTS (SELECT FROM stood)
        AND (was IS NOT NULL OR place + (SELECT count(*) FROM stood, jsonb_object_keys(stood.members)) <= $5::bigint)
),
numbered AS MATERIALIZED (
    SELECT *, COALESCE(own, GREATEST((SELECT joins FROM stood), max(own) OVER ())
        + count(*) FILTER (WHERE own IS NULL) OVER (ORDER BY index)) AS number
    FROM admitted
),
changed AS MATERIALIZED (
    SELECT jsonb_object_agg(session, number || ' ' || rest) AS members, max(number) AS joins
    FROM numbered
    WHERE number || ' ' || rest IS DISTINCT FROM was
),
written AS (
    UPDATE {ledger} AS l SET
        members = l.members || changed.members,
        joins = GREATEST(l.joins, changed.joins),
        members_version = GREATEST(l.members_version + 1, store.now_us)
    FROM changed, store
    WHERE l.name = $2::text AND changed.members IS NOT NULL
    RETURNING l.*
),
hinted AS MATERIALIZED (
    SELECT pg_notify($4::text, ''),
--#include commit.sql
    FROM written
    WHERE $4::text IS NOT NULL
),
-- The first one that is admitted gets the member table.
q AS MATERIALIZED (
    SELECT asked.index, asked.value_term, asked.value_index, numbered.number,
        CASE WHEN asked.index = (SELECT min(index) FROM numbered) THEN $3::bigint ELSE -1 END AS members_version
    FROM asked LEFT JOIN numbered ON numbered.index = asked.index
)
SELECT
    q.index - 1,
    CASE
        WHEN store.present <> $1::text THEN 'EPOCH'
        WHEN (SELECT count(*) FROM hinted) >= 0 AND q.number IS NOT NULL THEN 'OK'
        WHEN a.name IS NULL OR EXISTS (SELECT FROM numbered WHERE rest LIKE '- %') OR EXISTS (
            SELECT FROM stood, jsonb_each_text(stood.members) AS m WHERE split_part(m.value, ' ', 2) = '-'
        ) THEN 'BUSY'
        ELSE 'FULL'
    END,
    store.present,
    COALESCE(q.number, 0),
--#include record.sql
--#include members.sql
--#include value.sql
--#include answer.sql
CROSS JOIN q
ORDER BY q.index
