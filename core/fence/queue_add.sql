-- One of BullMQ's adding queries, behind the fence. It is a single statement, because a leader that froze inside a
-- transaction would keep the register locked against its successor. The condition depends on no row, so it runs first.
SELECT * FROM (
{query}
) AS added WHERE (SELECT {fence})
