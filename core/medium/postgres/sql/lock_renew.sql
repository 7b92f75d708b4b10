-- RENEW (ledger/lock_batch.h): stores the next beat of each lock that the sender holds, and carries it into this epoch. One row
-- must not hold up the others, so a locked one is left out. Answers with the epoch and the irx__item_status.
-- $1 epoch, $2 beat, $5 process; of each lock: $3 name, $4 session.
--#include store.sql
found AS MATERIALIZED (
    SELECT q.name, q.index, l.members <> '{}' AS has_waiters
    FROM store, unnest($3::text[], $4::text[]) WITH ORDINALITY AS q (name, session, index), LATERAL (
        SELECT format, session, beat, members FROM {ledger}
        WHERE name = q.name AND store.present = $1::text LIMIT 1 FOR UPDATE SKIP LOCKED
    ) AS l
    WHERE l.format = 1 AND l.session = q.session AND l.beat < $2::bigint
),
written AS (
    UPDATE {ledger} SET beat = $2::bigint, epoch = $1::text, process = $5::text,
        renewed_at = (SELECT to_timestamp(now_us / 1000000.0) FROM store)
    WHERE name = ANY (ARRAY(SELECT name FROM found))
)
SELECT (SELECT present FROM store), CASE WHEN found.has_waiters THEN 4 WHEN NOT found.has_waiters THEN 1 ELSE 5 END
FROM generate_subscripts($3::text[], 1) AS item LEFT JOIN found ON found.index = item
ORDER BY item
