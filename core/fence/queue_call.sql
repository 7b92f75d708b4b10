-- Sends a query and its arguments through the procedure of create_run.sql. Each is a parameter, because quoting a large array is slow.
CALL {schema}.interrex_run($1::text, ARRAY[{arguments}], NULL)
