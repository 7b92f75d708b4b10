"""Sources for `interrex.bullmq.feed_queue`. Each takes the application's own client."""

from interrex._sources.postgres_outbox import OutboxRow, outbox_schema, postgres_outbox
from interrex._sources.redis_stream import StreamEntry, redis_stream

__all__ = ["OutboxRow", "StreamEntry", "outbox_schema", "postgres_outbox", "redis_stream"]
