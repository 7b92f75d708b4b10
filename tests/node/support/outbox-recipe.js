'use strict';
// The outbox that the manual of 0.5 gave to copy. Applications still run it, so it must not change.

const { setTimeout } = require('node:timers/promises');
const { feedQueue } = require('interrex/bullmq');

const RECIPE_TABLE = `CREATE TABLE outbox (
  xact xid8 NOT NULL DEFAULT pg_current_xact_id(),
  id bigint GENERATED ALWAYS AS IDENTITY,
  type text NOT NULL,
  payload jsonb NOT NULL,
  PRIMARY KEY (xact, id)
);`;

const recipeFeed = (queue, election, pool) =>
  feedQueue(queue, election, { name: 'outbox' }, async function* ({ after = '0/0', signal }) {
    while (!signal.aborted) {
      const { rows } = await pool.query(
        `SELECT xact, id, type, payload FROM outbox
       WHERE (xact, id) > ($1::xid8, $2::bigint)
         AND xact < pg_snapshot_xmin(pg_current_snapshot())
       ORDER BY xact, id LIMIT 500`,
        after.split('/'),
      );
      for (const { xact, id, type, payload } of rows) {
        after = `${xact}/${id}`;
        yield { position: after, jobs: [{ name: type, data: payload }] };
      }
      if (rows.length < 500) await setTimeout(200, null, { signal });
    }
  });

module.exports = { RECIPE_TABLE, recipeFeed };
