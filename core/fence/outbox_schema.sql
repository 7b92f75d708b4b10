-- An outbox for Interrex feeds. Writers insert type and payload, and leave the other columns to their defaults.
-- This can be run again, and it keeps the rows of an existing table.
CREATE TABLE IF NOT EXISTS {table} (
    id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    type text NOT NULL,
    payload jsonb NOT NULL
);

-- Ids are drawn before the commit, so they become visible out of order. The reader numbers committed rows instead.
ALTER TABLE {table}
    ADD COLUMN IF NOT EXISTS created_at timestamptz NOT NULL DEFAULT statement_timestamp(),
    ADD COLUMN IF NOT EXISTS feed_number bigint,
    ADD COLUMN IF NOT EXISTS feed_batch bigint, -- when the row was numbered, in microseconds
    ADD COLUMN IF NOT EXISTS feed_previous bigint; -- the batch of the number before it

CREATE INDEX IF NOT EXISTS {index} ON {table} (feed_number, id);

CREATE TABLE IF NOT EXISTS {state} (
    is_single boolean PRIMARY KEY DEFAULT true CHECK (is_single),
    outbox regclass NOT NULL, -- survives a dump, but not a replacement of that table alone
    last_number bigint NOT NULL,
    last_batch bigint NOT NULL,
    deleted_to bigint NOT NULL DEFAULT 0,
    lost bigint NOT NULL DEFAULT 0 -- rows that were deleted before they had a number
);

CREATE TABLE IF NOT EXISTS {feeds} (
    name text PRIMARY KEY,
    read_to bigint NOT NULL DEFAULT 0,
    expired_to bigint NOT NULL DEFAULT 0, -- delivered longer ago than this feed's retention
    delivered_to bigint[] NOT NULL DEFAULT '{}', -- later positions, each with its time
    delivered_at timestamptz[] NOT NULL DEFAULT '{}'
);

-- A row without a number leaves no gap when it is deleted, so these triggers count it. Inserts run no trigger.
CREATE OR REPLACE FUNCTION {lost}() RETURNS trigger LANGUAGE plpgsql AS $interrex$
DECLARE
    unread bigint;
BEGIN
    IF TG_OP = 'DELETE' THEN
        SELECT count(*) INTO unread FROM deleted WHERE feed_number IS NULL;
    ELSE
        EXECUTE 'SELECT count(*) FROM ' || TG_RELID::regclass || ' WHERE feed_number IS NULL' INTO unread;
    END IF;
    IF unread > 0 THEN
        EXECUTE 'UPDATE ' || quote_ident(TG_TABLE_SCHEMA) || '.' || quote_ident(TG_TABLE_NAME || '_feed_state')
            || ' SET lost = lost + ' || unread;
    END IF;
    RETURN NULL;
END
$interrex$;

DROP TRIGGER IF EXISTS interrex_delete ON {table};
CREATE TRIGGER interrex_delete AFTER DELETE ON {table} REFERENCING OLD TABLE AS deleted EXECUTE FUNCTION {lost}();
DROP TRIGGER IF EXISTS interrex_truncate ON {table};
CREATE TRIGGER interrex_truncate BEFORE TRUNCATE ON {table} EXECUTE FUNCTION {lost}();
