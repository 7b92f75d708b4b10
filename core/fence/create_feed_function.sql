-- feed.lua for a queue on PostgreSQL. The stamp has the same rules, and a refused item adds none of its jobs. As a stored function
-- it keeps its plans. Nothing replaces it, because another role may own it, so a change needs a new number in its name.
--
-- The request's `items` are [position, whether it is a start, checkpoints]. `lines` has one for each item, with its jobs as the
-- elements of BullMQ's own JSON array.
CREATE OR REPLACE FUNCTION interrex_feed_1(request jsonb, lines text, fence_schema text) RETURNS text
LANGUAGE plpgsql SET search_path FROM CURRENT SET lock_timeout = '8s' SET jit = off AS $function$
DECLARE
    operation text := request->>'operation';
    own_key text := request->>'key';
    own_queue text := request->>'queue';
    checks_workers boolean := (request->>'checksWorkers')::boolean AND request ? 'token';
    now_ms bigint := extract(epoch FROM clock_timestamp()) * 1000;
    feed interrex_feeds;
    before interrex_feeds;
    answer jsonb := '{}';
BEGIN
    IF current_setting('transaction_read_only')::boolean THEN
        RAISE read_only_sql_transaction USING MESSAGE = 'the connection is read-only'; -- a standby would answer with old data
    END IF;
    PERFORM pg_advisory_xact_lock(hashtext('interrex feed'), hashtext(own_key));
    IF request ? 'token' THEN
        EXECUTE format('SELECT %s.interrex_fence(%L, %L)', fence_schema, request->>'register', request->>'token');
    END IF;
    SELECT * INTO feed FROM interrex_feeds f WHERE f.key = own_key;
    IF feed.format <> 1 THEN
        RAISE EXCEPTION 'interrex: % has a format of a later version: upgrade this instance', own_key;
    END IF;
    before := feed;

    -- A queue's statistics are often stale, and a plan that trusts them would read the whole backlog.
    SET LOCAL enable_seqscan = off;
    SET LOCAL enable_bitmapscan = off;
    -- Since when jobs have been due, and no worker has taken or run any. Before a write, whose jobs none can have taken yet.
    -- Of a stream of writes, one a second looks.
    IF checks_workers AND feed.key IS NOT NULL AND (operation <> 'write' OR coalesce(abs(now_ms - feed.checked_at) >= 1000, true)) THEN
        feed.checked_at := CASE operation WHEN 'write' THEN now_ms ELSE feed.checked_at END;
        SELECT coalesce(
            -- The job that was next, unless it was taken: its place would also change when another is put before it.
            (SELECT before.next_job FROM job WHERE queue = own_queue AND id = substring(before.next_job FROM '^(.*)/\d+$')
                AND state::text = 'waiting' AND id || '/' || attempts_started = before.next_job),
            (SELECT id || '/' || attempts_started FROM job WHERE queue = own_queue AND state = 'waiting' ORDER BY priority, seq LIMIT 1),
            (SELECT id FROM job WHERE queue = own_queue AND state = 'delayed' AND process_at_ms <= now_ms ORDER BY process_at_ms LIMIT 1),
            (SELECT id FROM job WHERE queue = own_queue AND state = 'active' ORDER BY locked_until_ms LIMIT 1))
        INTO feed.next_job
        WHERE (SELECT id FROM job WHERE queue = own_queue AND state = 'active' AND locked_until_ms > now_ms ORDER BY locked_until_ms LIMIT 1) IS NULL
            AND NOT EXISTS (SELECT FROM meta WHERE queue = own_queue AND field = 'paused')
            AND NOT EXISTS (SELECT FROM rate_limit WHERE queue = own_queue AND expire_at_ms > now_ms);
        feed.untaken_at := CASE WHEN feed.next_job = before.next_job THEN before.untaken_at WHEN feed.next_job IS NOT NULL THEN now_ms END;
    END IF;
    -- Healthy workers often leave a job for a moment, which is not worth a new report of the feed.
    IF checks_workers AND now_ms - feed.untaken_at >= 60000 THEN
        answer := jsonb_build_object('untakenAt', feed.untaken_at);
    END IF;

    IF operation = 'write' AND feed.stamp = request->>'expected' THEN
        DECLARE
            jobs text[] := string_to_array(lines, E'\n', '');
            total int := jsonb_array_length(request->'items');
            step int := total;
            done int := 0;
            cause text;
            entries jsonb;
            moves bigint;
            first_items bigint;
            added_words text;
        BEGIN
            SET LOCAL enable_seqscan = DEFAULT;
            SET LOCAL enable_bitmapscan = DEFAULT;
            -- All items at once. If one is refused, those before it are stored one by one.
            WHILE done < total AND cause IS NULL LOOP
                BEGIN
                    entries := '[' || array_to_string(jobs[done + 1 : done + step], ',') || ']';
                    -- add_jobs_bulk is faster for many jobs, but creates two temporary tables for each call.
                    IF (request->>'areIndependent')::boolean AND jsonb_array_length(entries) >= 32
                        AND has_database_privilege(current_database(), 'TEMPORARY') THEN
                        PERFORM FROM add_jobs_bulk(own_queue, entries);
                    ELSIF entries <> '[]' THEN
                        PERFORM FROM add_flow(entries) id WHERE id IN ('-5', '-7');
                        IF FOUND THEN
                            RAISE data_exception USING MESSAGE = 'its parent job does not exist, or it has another';
                        END IF;
                    END IF;
                    done := done + step;
                    feed.created_at := CASE entries WHEN '[]' THEN feed.created_at END;
                EXCEPTION WHEN data_exception OR integrity_constraint_violation OR program_limit_exceeded THEN
                    cause := CASE step WHEN 1 THEN left(SQLERRM, 300) END;
                    step := 1;
                WHEN insufficient_privilege THEN
                    -- BullMQ creates a sequence with a queue's first job, and its own error names only the schema.
                    IF coalesce(has_sequence_privilege(to_regclass(job_id_seq_name(own_queue)), 'USAGE, UPDATE'),
                        has_schema_privilege(current_schema(), 'CREATE')) THEN
                        RAISE;
                    END IF;
                    RAISE insufficient_privilege USING MESSAGE = format('the queue''s role may not number its jobs, so no job was added. '
                        'With its name for ROLE, run: CREATE SEQUENCE IF NOT EXISTS %1$I.%2$I; GRANT USAGE ON SEQUENCE %1$I.%2$I TO ROLE',
                        current_schema(), job_id_seq_name(own_queue));
                END;
            END LOOP;
            SELECT count(*) FILTER (WHERE has_moved), count(*) FILTER (WHERE has_moved AND item->>1 = 'true'), string_agg(item->>2, '' ORDER BY n)
            INTO moves, first_items, added_words FROM (
                SELECT item, n, item->>0 <> lag(item->>0, 1, feed.position) OVER (ORDER BY n) AS has_moved
                FROM jsonb_array_elements(request->'items') WITH ORDINALITY AS items (item, n) WHERE n <= done
            ) stored;
            feed.stamp := request->>'stamp';
            feed.events := feed.events + moves;
            feed.starts := feed.starts + first_items;
            IF done > 0 THEN
                feed.position := request->'items'->(done - 1)->>0;
                feed.digest := CASE done WHEN total THEN request->>'digest' ELSE '' END;
            END IF;
            IF cause IS NOT NULL THEN
                answer := answer || jsonb_build_object('cause', cause, 'refused', request->'items'->done->>0);
            ELSE
                feed.stop := request->>'stop';
            END IF;
            IF added_words <> '' THEN -- the last megabyte is kept
                feed.checkpoint_bytes := feed.checkpoint_bytes + length(added_words);
                INSERT INTO interrex_feed_checkpoints VALUES (own_key, feed.checkpoint_bytes, added_words);
                DELETE FROM interrex_feed_checkpoints WHERE key = own_key AND ends_at <= feed.checkpoint_bytes - 1048576;
            END IF;
            SET LOCAL enable_seqscan = off;
            SET LOCAL enable_bitmapscan = off;
        END;
    ELSIF operation = 'checkpoints' THEN
        SELECT jsonb_build_object('words', string_agg(words, '' ORDER BY ends_at)) INTO answer FROM interrex_feed_checkpoints
        WHERE key = own_key AND ends_at > CASE request->>'extent' WHEN 'all' THEN 0 ELSE feed.checkpoint_bytes - 1024 END
            AND ends_at <= feed.checkpoint_bytes;
    ELSIF operation = 'create' AND feed.key IS NULL THEN
        feed := (own_key, 1, request->>'stamp', request->>'election', '', 0, 0, 0, '*', '', 0, (request->>'now')::bigint, NULL, NULL, NULL);
    ELSIF operation = 'stop' AND feed.seek = (request->>'seeks')::bigint AND feed.election = request->>'election' AND feed.stop = '' THEN
        feed.stamp := request->>'stamp';
        feed.stop := request->>'stop';
    ELSIF operation = 'seek' AND coalesce(feed.seek, 0) = (request->>'seeks')::bigint
        AND coalesce(request->>'from' = coalesce(feed.position, ''), true) THEN
        feed := (own_key, 1, request->>'stamp', request->>'election', request->>'position',
            coalesce(feed.seek, (request->>'knownSeeks')::bigint) + 1, coalesce(feed.events, (request->>'knownEvents')::bigint),
            coalesce(feed.starts, 0), '*', '', CASE feed.position WHEN request->>'position' THEN feed.checkpoint_bytes ELSE 0 END,
            NULL, feed.next_job, feed.untaken_at, feed.checked_at);
        operation := 'unfence';
    END IF;
    IF operation = 'unfence' THEN
        EXECUTE format('DELETE FROM %s.interrex_fences WHERE resource = %L', fence_schema, request->>'register');
    END IF;
    IF feed.checkpoint_bytes = 0 AND before.checkpoint_bytes IS DISTINCT FROM 0 THEN -- they count only up to the position
        DELETE FROM interrex_feed_checkpoints WHERE key = own_key;
    END IF;
    IF before.key IS NULL AND feed.key IS NOT NULL THEN
        INSERT INTO interrex_feeds SELECT feed.*;
    ELSIF feed IS DISTINCT FROM before THEN
        UPDATE interrex_feeds
        SET (created_at, stamp, election, position, seek, events, starts, digest, stop, checkpoint_bytes, next_job, untaken_at,
            checked_at) = (feed.created_at, feed.stamp,
            feed.election, feed.position, feed.seek, feed.events, feed.starts, feed.digest, feed.stop, feed.checkpoint_bytes,
            feed.next_job, feed.untaken_at, feed.checked_at)
        WHERE key = own_key;
    END IF;

    -- Counting takes time for each job, so it ends at the limit.
    IF request->>'maxWaiting' IS NOT NULL THEN
        SELECT answer || jsonb_build_object('waiting', count(*)) INTO answer
        FROM (SELECT FROM job WHERE queue = own_queue AND state = 'waiting' LIMIT (request->>'maxWaiting')::bigint) waiting;
    END IF;
    RETURN jsonb_strip_nulls(answer || jsonb_build_object('stamp', feed.stamp, 'position', feed.position,
        'election', feed.election, 'seek', feed.seek, 'events', feed.events, 'starts', feed.starts, 'digest', feed.digest,
        'stop', feed.stop, 'createdAt', feed.created_at));
END
$function$;
