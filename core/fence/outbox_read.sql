-- Reads the rows that outbox_advance.sql has announced, as [position, id, type, payload, Unix milliseconds], or as [position] if
-- the recipe of 0.5 has delivered the row. The table or even the server may have changed since, so it returns only rows that
-- follow the position without a gap. It holds no lock that another reader needs.
--#include outbox_settings.sql
WITH interrex_request AS MATERIALIZED (
    SELECT split_part(r.position, ':', 1)::bigint AS number, split_part(r.position, ':', 2)::bigint AS batch, r.*
    FROM json_to_record(current_setting('interrex.request')::json) r (position text, recipe text, count int, "isLast" boolean)
)
SELECT coalesce(json_agg(
    CASE WHEN p.is_delivered THEN json_build_array(p.position)
    ELSE json_build_array(p.position, p.id::text, p.type, p.payload, floor(date_part('epoch', p.created_at) * 1000)::bigint) END
    ORDER BY p.feed_number), '[]')::text
FROM interrex_request r, LATERAL (
    SELECT o.feed_number, o.id, o.type, o.payload, o.created_at,
        o.feed_number || ':' || o.feed_batch
            || CASE WHEN r."isLast" AND o.feed_number = r.number + r.count THEN '' ELSE r.recipe END AS position,
        -- Only the recipe's table has the column xact.
        CASE WHEN r.recipe <> '' THEN ((to_jsonb(o.*)->>'xact')::bigint, o.id)
            <= (split_part(r.recipe, ':', 2)::bigint, split_part(r.recipe, ':', 3)::bigint) END AS is_delivered,
        o.feed_number = r.number + row_number() OVER w AND first_value(o.feed_previous) OVER w = r.batch AS follows,
        sum(pg_column_size(o.payload)) OVER w AS bytes
    FROM {table} o WHERE o.feed_number > r.number AND o.feed_number <= r.number + r.count
    WINDOW w AS (ORDER BY o.feed_number ROWS UNBOUNDED PRECEDING)
) p
-- Large payloads make a page shorter, so that it arrives within the time limit. Their size is the compressed one.
WHERE p.follows AND (p.bytes <= 1000000 OR p.feed_number = r.number + 1);
