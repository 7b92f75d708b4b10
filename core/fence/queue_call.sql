-- Sends a query and its arguments through the procedure of create_run.sql.
CALL {schema}.interrex_run($1::text, $2::text[], NULL)
