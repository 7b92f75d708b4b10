-- The rule of placement.c, as a part of schema.sql. It is in the block that creates the table, because psql
-- continues after an error. SQL that was made without a URL only warns of public, so that an installation's
-- migrations can be replayed.
    IF existing IS NULL AND {schema_literal} = '' AND current_schema() = 'public' THEN
        RAISE {severity} 'Interrex: migration tools can drop a table in the schema public: add schema=interrex to the '
            'URL, and pass that URL to "interrex schema --url", or that schema to the schema function. '
            'To choose public, write schema=public';
    END IF;
    IF existing IS NULL AND COALESCE(NULLIF({schema_literal}, ''), current_schema()) = 'interrex' AND EXISTS (
        SELECT FROM pg_class WHERE relname = {table_literal} AND relnamespace = to_regnamespace('public')
    ) THEN
        RAISE EXCEPTION 'Interrex: the table is in the schema public, and a second one would hold separate elections: '
            'write schema=public in the URL, or move the table as docs/stores/postgres.md shows';
    END IF;
