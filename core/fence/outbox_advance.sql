-- Checks that a feed can continue from its position, numbers the next rows, and deletes expired ones. The answer is a cause to
-- stop, or the request for outbox_read.sql. It is short, because the server sends it while it holds the lock.
--
-- A position is NUMBER:BATCH. The batch tells a number from the same number in a restored or promoted database. After the
-- recipe of 0.5, its position follows as :XACT:ID until the rows that it had delivered are passed.
--#include outbox_settings.sql
DO $interrex$
#variable_conflict use_variable
DECLARE
    page CONSTANT int := 500;
    deletions CONSTANT int := 2000;
    request jsonb := current_setting('interrex.request');
    relation regclass := request->>'table';
    title text := 'the outbox table ' || relation;
    given text := request->>'after';
    parts text[] := regexp_match(given, '^([0-9]{1,18})(?::([0-9]{1,18})(:[0-9]{1,18}:[0-9]{1,18})?)?$');
    number bigint := parts[1];
    batch bigint := parts[2];
    recipe text := coalesce(parts[3], ':' || replace(substring(given, '^[0-9]{1,18}/[0-9]{1,18}$'), '/', ':'), '');
    retention interval := make_interval(secs => (request->>'retention')::float8);
    new_batch bigint;
    number_column record;
    state record;
    feed record;
    feed_before record;
    next_number bigint;
    next_batch bigint;
    actual_batch bigint;
    cause text;
    advice text;
    warning text;
    has_index boolean;
    ids bigint[];
    numbered int;
    is_last boolean := false;
    stored bigint;
    expired bigint;
BEGIN
    IF current_setting('transaction_read_only')::boolean THEN
        RAISE read_only_sql_transaction USING MESSAGE = 'the connection is read-only';
    END IF;
    IF current_setting('synchronous_commit') = 'off' THEN
        SET LOCAL synchronous_commit = on; -- or a crash would take back numbers that were delivered
    END IF;
    -- The outbox is locked before its state, as by TRUNCATE.
    PERFORM o.feed_number FROM {table} o, {state}, {feeds} LIMIT 0;
    -- A restore creates a table's key after it has loaded the rows, with which any row written before would collide.
    IF (SELECT count(DISTINCT indrelid) < 2 FROM pg_index
        WHERE indrelid IN ({state_literal}::regclass, {feeds_literal}::regclass) AND indisunique) THEN
        RAISE invalid_table_definition USING MESSAGE = 'its state has no primary key';
    END IF;
    SELECT attnum, age(xmin) AS age INTO number_column FROM pg_attribute WHERE attrelid = relation AND attname = 'feed_number';
    has_index := EXISTS (SELECT FROM pg_index WHERE indrelid = relation AND indkey[0] = number_column.attnum);
    warning := title || CASE
        WHEN (SELECT count(*) < 2 FROM pg_trigger WHERE tgrelid = relation AND tgname IN ('interrex_delete', 'interrex_truncate'))
            THEN ' has lost its triggers, so unread rows can be deleted unnoticed'
        WHEN NOT has_index THEN ' has lost its index, so each read scans it'
    END || '. Exclude the table from your migration tool, and run the outbox''s migration again';
    PERFORM pg_advisory_xact_lock(hashtext('interrex outbox'), relation::oid::int);
    new_batch := extract(epoch FROM clock_timestamp()) * 1000000;

    SELECT * INTO state FROM {state};
    -- The bound keeps the scan from the index entries of rows that retention has deleted.
    SELECT o.feed_number, o.feed_batch INTO next_number, next_batch FROM {table} o
    WHERE o.feed_number >= CASE WHEN state.outbox = relation THEN state.last_number ELSE 0 END ORDER BY o.feed_number DESC LIMIT 1;
    -- An empty column was dropped and added again if it lacks its index, or is newer than the state and follows a dropped one.
    IF next_number IS NULL AND state.last_number > state.deleted_to THEN
        IF (NOT has_index OR EXISTS (SELECT FROM {state} s WHERE number_column.age >= 0 AND number_column.age < age(s.xmin))
            AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = relation AND attisdropped AND attnum < number_column.attnum))
            AND NOT EXISTS (SELECT FROM {table} o WHERE o.feed_number IS NOT NULL) THEN
            state.outbox := NULL;
        END IF;
    END IF;
    -- A state that does not describe these rows is derived from them.
    IF state.outbox IS DISTINCT FROM relation OR next_number > state.last_number THEN
        DELETE FROM {state} WHERE is_single;
        INSERT INTO {state} VALUES (true, relation, coalesce(next_number, 0), coalesce(next_batch, new_batch))
        RETURNING * INTO state;
        UPDATE {feeds} f SET read_to = least(f.read_to, state.last_number), expired_to = 0, delivered_to = '{}', delivered_at = '{}'
        WHERE f.read_to > 0;
    ELSIF state.lost > 0 THEN
        -- Lost rows become a gap in the numbers, at which each feed stops once.
        UPDATE {state} s SET last_number = s.last_number + s.lost, lost = 0 WHERE is_single RETURNING * INTO state;
    END IF;
    SELECT * INTO feed FROM {feeds} f WHERE f.name = request->>'feed';
    IF NOT FOUND THEN
        INSERT INTO {feeds} VALUES (request->>'feed') RETURNING * INTO feed;
    END IF;
    feed_before := feed;

    -- ---- the position ----

    IF given IS NOT NULL AND number IS NULL AND recipe = '' THEN
        -- No stop, because its command could only guess where to continue.
        RAISE USING MESSAGE = 'it has no position ' || to_json(left(given, 100))
            || ': a position is a row''s feed_number, such as 4711, or one that the feed has printed. Seek again';
    ELSIF recipe <> '' THEN
        IF split_part(recipe, ':', 2)::xid8 >= pg_snapshot_xmax(pg_current_snapshot())
            OR NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = relation AND attname = 'xact') THEN
            cause := title || ' was restored or replaced, so the transaction id in position ' || given || ' does not apply to it';
            recipe := '';
        END IF;
    END IF;

    -- Any of these knows the batch, so deleting delivered rows is harmless.
    actual_batch := coalesce(
        CASE WHEN number = state.last_number THEN state.last_batch END,
        (SELECT o.feed_previous FROM {table} o WHERE o.feed_number = number + 1),
        (SELECT o.feed_batch FROM {table} o WHERE o.feed_number = number));
    IF number > state.last_number OR batch <> actual_batch THEN
        cause := title || ' does not have position ' || given
            || ': it went back or was replaced, as by a restore or a failover, and events may be lost'
            || CASE WHEN batch IS NULL THEN '. If you typed that position: it is a row''s feed_number, not its id' ELSE '' END;
    END IF;
    IF number > state.last_number OR (batch IS NOT NULL AND batch IS DISTINCT FROM actual_batch) THEN
        -- A row is known to be delivered only if this feed read it in this database, and it was numbered before the position.
        SELECT o.feed_number INTO next_number FROM {table} o
        WHERE o.feed_number <= least(number, feed.read_to) AND o.feed_batch <= coalesce(batch, o.feed_batch)
        ORDER BY o.feed_number DESC LIMIT 1;
    ELSE
        next_number := number;
    END IF;
    SELECT o.feed_number - 1, o.feed_previous INTO next_number, next_batch FROM {table} o
    WHERE o.feed_number > coalesce(next_number, 0) ORDER BY o.feed_number LIMIT 1;
    IF NOT FOUND THEN
        next_number := state.last_number;
        next_batch := state.last_batch;
    END IF;
    IF cause IS NOT NULL THEN
        advice := 'If it is the wrong database, correct that. To continue in this one, which skips nothing, but repeats the rows that '
            || 'were waiting when this copy was made';
        IF state.last_number = 0 THEN
            advice := 'If it is the wrong database, correct that. If a migration has dropped feed_number, set it to 0 in the rows that '
                || 'were delivered. To continue in this one, which skips nothing, but repeats every delivered row that has no number';
        ELSIF feed.read_to > next_number THEN
            advice := 'If the position is from another database, seek to the one that the feed had in this one. To continue from an earlier '
                || 'row, which skips nothing, but repeats ' || feed.read_to - next_number || ' rows that the feed has read here';
        END IF;
    ELSIF next_number <> number THEN
        advice := 'To skip the deleted rows, which repeats nothing';
        cause := 'rows after position ' || given || ' were deleted from ' || title || ' before they were delivered'
            || CASE WHEN next_number > number THEN ' (' || next_number - number || ' in a row)' ELSE '' END;
    END IF;
    number := next_number;
    batch := next_batch;
    IF cause IS NOT NULL THEN
        -- Later rows and transactions would make a bare number or a transaction id look valid.
        PERFORM set_config('interrex.answer', json_build_object('stop', cause, 'position', number || ':' || batch || recipe,
            'advice', advice, 'mayBeHidden', given !~ '^[0-9]+:[0-9]+$')::text, true);
        RETURN;
    END IF;

    -- Only a reader numbers rows, and their batch says when. The request has the milliseconds since the first start of a feed that
    -- must not repeat a history. The margin is for its delay, and for feeds that start together.
    IF given IS NULL AND (SELECT o.feed_batch FROM {table} o WHERE o.feed_number = number + 1)
        < (extract(epoch FROM now()) - 2) * 1000000 - (request->>'age')::bigint * 1000 THEN
        PERFORM set_config('interrex.answer', json_build_object(
            'stop', 'it was given no position, and rows of ' || title || ' were read before its first start, as happens with a copy '
                || 'of the database, a new queue or a new name. If they were handled, give the feed_number of the last such row with '
                || '--seek POSITION in place of --reset. Rows up to ' || state.last_number || ' have been read',
            'position', NULL, 'advice', 'To start from the beginning, with jobs for all remaining rows', 'mayBeHidden', false)::text, true);
        RETURN;
    END IF;

    -- ---- numbering ----

    IF state.last_number < number + page THEN
        new_batch := greatest(new_batch, state.last_batch + 1);
        -- A writer that waited for a row's lock draws a later id, after the holder has committed.
        ids := ARRAY(SELECT o.id FROM {table} o WHERE o.feed_number IS NULL ORDER BY o.feed_number, o.id LIMIT page);
        numbered := cardinality(ids);
        IF numbered > 0 THEN
            -- width_bucket finds an id's index. A join would scan the whole backlog if the statistics knew of none.
            UPDATE {table} o SET feed_number = state.last_number + width_bucket(o.id::bigint, ids), feed_batch = new_batch,
                feed_previous = CASE o.id WHEN ids[1] THEN state.last_batch ELSE new_batch END
            WHERE o.feed_number IS NULL AND o.id BETWEEN ids[1] AND ids[numbered] AND o.id = ids[width_bucket(o.id::bigint, ids)];
            UPDATE {state} s SET last_number = s.last_number + numbered, last_batch = new_batch WHERE is_single
            RETURNING * INTO state;
        END IF;
        is_last := numbered < page AND state.last_number <= number + page;
    END IF;
    feed.read_to := greatest(feed.read_to, least(state.last_number, number + page));

    -- ---- retention ----

    -- A row's age counts from when its job was known to be stored, and starts again if the position goes back before it.
    SELECT coalesce(max(known.n), 0) INTO stored
    FROM (SELECT substring(p, '^([0-9]{1,18})(?::|$)')::bigint AS n FROM jsonb_array_elements_text(request->'stored') p) known
    WHERE known.n <= number;
    feed.expired_to := least(feed.expired_to, stored);
    feed.delivered_to := ARRAY(SELECT least(n, stored) FROM unnest(feed.delivered_to) n);
    WHILE now() - feed.delivered_at[1] >= retention LOOP
        feed.expired_to := feed.delivered_to[1];
        feed.delivered_to := feed.delivered_to[2:];
        feed.delivered_at := feed.delivered_at[2:];
    END LOOP;
    IF retention IS NOT NULL AND stored > ALL (feed.delivered_to || feed.expired_to)
        AND now() - retention / 20 > ALL (feed.delivered_at) THEN
        feed.delivered_to := feed.delivered_to || stored;
        feed.delivered_at := feed.delivered_at || now();
    END IF;
    IF feed <> feed_before THEN
        UPDATE {feeds} f SET read_to = feed.read_to, expired_to = feed.expired_to, delivered_to = feed.delivered_to,
            delivered_at = feed.delivered_at
        WHERE f.name = feed.name;
    END IF;
    IF retention IS NOT NULL AND feed.expired_to > state.deleted_to THEN
        SELECT least(min(f.expired_to), state.deleted_to + deletions) INTO expired FROM {feeds} f;
        IF expired > state.deleted_to THEN
            DELETE FROM {table} o WHERE o.feed_number > state.deleted_to AND o.feed_number <= expired;
            UPDATE {state} SET deleted_to = expired WHERE is_single;
        END IF;
    END IF;

    PERFORM set_config('interrex.answer', json_build_object(
        'position', number || ':' || batch, 'recipe', recipe, 'count', least(state.last_number - number, page), 'isLast', is_last,
        'warning', warning)::text, true);
END
$interrex$;
SELECT current_setting('interrex.answer');
