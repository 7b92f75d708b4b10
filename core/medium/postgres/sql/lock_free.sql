-- FREE (ledger/lock_batch.h): deletes each lock that the sender took. It only vacates one that has waiters, or whose term
-- the clock has not passed. Answers with the epoch and the irx__item_status.
-- $1 epoch; of each lock: $2 name, $3 session, $4 irx__free_mode, $5 channel.
--#include store.sql
q AS MATERIALIZED (
    SELECT * FROM unnest($2::text[], $3::text[], $4::integer[], $5::text[])
        WITH ORDINALITY AS q (name, session, mode, channel, index)
    ORDER BY name
),
decided AS MATERIALIZED (
    SELECT q.*, l.session <> '' AS is_held, l.members <> '{}' AS has_waiters, l.term - store.now_us / 1000 AS lead_ms
    FROM store, q, LATERAL (
        SELECT * FROM {ledger} WHERE name = q.name AND store.present = $1::text LIMIT 1 FOR UPDATE
    ) AS l
    WHERE l.format = 1 AND l.incarnation = q.session
        AND (l.session = '' OR (l.session = q.session AND (l.epoch = store.present OR q.mode > 0)))
),
removed AS (
    DELETE FROM {ledger} WHERE name = ANY (ARRAY(SELECT name FROM decided WHERE NOT has_waiters AND lead_ms < 0))
),
vacated AS (
    UPDATE {ledger} AS l SET session = '', process = '', label = '',
        epoch = CASE WHEN l.name IN (SELECT name FROM decided WHERE mode = 2) THEN $1::text ELSE l.epoch END
    WHERE l.name = ANY (ARRAY(SELECT name FROM decided WHERE is_held AND (has_waiters OR lead_ms >= 0)))
),
hinted AS MATERIALIZED (
    SELECT pg_notify(channel, ''),
--#include commit.sql
    FROM decided
    WHERE is_held AND has_waiters
)
SELECT
    (SELECT present FROM store),
    CASE WHEN q.index IN (SELECT index FROM decided WHERE NOT has_waiters AND lead_ms BETWEEN 0 AND 99) THEN 2 ELSE 1 END,
    (SELECT count(*) FROM hinted)
FROM q
ORDER BY q.index
