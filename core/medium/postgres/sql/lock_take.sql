-- TAKE (ledger/lock_batch.h): makes the sender the holder of each lock that is free or abandoned. A refusal locks no
-- row. Answers with the epoch, the irx__item_status and the holder.
-- $1 epoch, $2 to $5 as in lock_unused.sql, $6 beat, $7 process, $8 label, $9 takeover; of each lock: $10 name,
-- $11 session.
--#include store.sql
seen AS MATERIALIZED (
    SELECT q.*, l.version, l.session, l.process, l.label, l.term, l.beat, l.hold_ns,
        COALESCE(l.term - store.now_us / 1000, 0) AS lead_ms,
        l.name IS NULL OR
--#include lock_unused.sql
        AS is_unused
    FROM store
    CROSS JOIN unnest($10::text[], $11::text[]) WITH ORDINALITY AS q (name, taker, index)
    LEFT JOIN LATERAL (SELECT *, xmin AS version FROM {ledger} WHERE name = q.name LIMIT 1) AS l ON true
    ORDER BY q.name
),
-- Others may take and delete the lock between the reading of the clock and the insertion. Their terms are below the time
-- after it, so a term counts only if it has not fallen behind by then. It begins one ahead to make that the rule.
-- One that has fallen behind must not be committed, because the next holder would count on from it.
written AS (
    INSERT INTO {ledger} AS l (name, incarnation, term, session, process, label, beat, hold_ns, takeover, epoch,
        renewed_at, created_at)
    SELECT seen.name, seen.taker, GREATEST(seen.term, floor(extract(epoch FROM clock_timestamp()) * 1000)::bigint) + 1,
        seen.taker, $7::text, $8::text, $6::bigint, $2::bigint, $9::text, $1::text, clock_timestamp(), clock_timestamp()
    FROM seen
    WHERE seen.is_unused AND seen.lead_ms < 10 AND (SELECT present FROM store) = $1::text
    ON CONFLICT (name) DO UPDATE SET
        incarnation = excluded.incarnation, term = excluded.term, session = excluded.session, process = excluded.process,
        label = excluded.label, beat = excluded.beat, hold_ns = excluded.hold_ns, protocol = 'lease',
        takeover = excluded.takeover, presence_seen = false, epoch = excluded.epoch, successor = '',
        renewed_at = excluded.renewed_at, members = '{}', members_version = l.members_version + 1
    WHERE l.xmin = (SELECT seen.version FROM seen WHERE seen.name = l.name)
    RETURNING l.name, l.term, l.term >= floor(extract(epoch FROM clock_timestamp()) * 1000) AS is_highest
)
SELECT
    (SELECT present FROM store),
    CASE
        WHEN written.is_highest THEN 1
        -- Plain SQL cannot raise an error, so a cast does. The elections of the batch's keys then take over.
        WHEN NOT written.is_highest THEN ('interrex: delayed, and repeated without harm: ' || written.term)::integer
        WHEN seen.is_unused AND seen.lead_ms BETWEEN 10 AND 19 THEN 2
        WHEN seen.is_unused OR seen.session = '' THEN 4
        WHEN seen.process = '' THEN 3
        WHEN pg_try_advisory_xact_lock_shared(('x' || right(seen.process, 16))::bit(64)::bigint) THEN 4
        ELSE 3
    END,
    seen.session, COALESCE(written.term, seen.term), seen.beat, seen.hold_ns, seen.label, seen.process
FROM seen LEFT JOIN written ON written.name = seen.name
ORDER BY seen.index
