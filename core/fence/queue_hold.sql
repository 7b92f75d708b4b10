-- For an add with a large result. A query sends its rows before it commits, so a leader that froze without reading them
-- would keep the register locked. This cursor runs the query at the commit, and queue_fetch.sql gets the rows afterwards.
DECLARE {cursor} NO SCROLL CURSOR WITH HOLD FOR
{query}
