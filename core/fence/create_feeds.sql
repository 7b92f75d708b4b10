    -- The positions of feeds, in BullMQ's schema, so that a dump or a drop takes jobs and positions together.
    IF to_regclass('interrex_feeds') IS NULL THEN
        CREATE TABLE interrex_feeds (
            key text PRIMARY KEY,
            format integer NOT NULL,
            stamp text NOT NULL,
            election text NOT NULL,
            position text NOT NULL,
            seek bigint NOT NULL,
            events bigint NOT NULL,
            starts bigint NOT NULL,
            digest text NOT NULL,
            stop text NOT NULL,
            checkpoint_bytes bigint NOT NULL,
            created_at bigint, -- the first start by its owner's clock, until a job or a seek
            next_job text,
            untaken_at bigint,
            checked_at bigint
        );
        CREATE TABLE IF NOT EXISTS interrex_feed_checkpoints (
            key text NOT NULL,
            ends_at bigint NOT NULL,
            words text NOT NULL,
            PRIMARY KEY (key, ends_at)
        );
        IF api_roles IS NOT NULL THEN
            EXECUTE 'REVOKE ALL ON TABLE interrex_feeds, interrex_feed_checkpoints FROM PUBLIC, ' || api_roles;
        END IF;
    END IF;
    IF to_regproc('interrex_feed_1') IS NULL THEN
--#include create_feed_function.sql
        IF api_roles IS NOT NULL THEN
            EXECUTE 'REVOKE ALL ON FUNCTION interrex_feed_1 FROM PUBLIC, ' || api_roles;
        END IF;
    END IF;
