'use strict';
// Real migration tools on a database that has an election and an outbox, with and without the manual's advice.

const assert = require('node:assert/strict');
const { mkdtempSync, readFileSync, rmSync, symlinkSync } = require('node:fs');
const { tmpdir } = require('node:os');
const { describe, it } = require('node:test');
const { outboxSchema } = require('interrex/sources');
const { createOutbox, drain, openPool } = require('../node/support/outbox.js');
const { withServer } = require('../node/support/postgres.js');
const { findsTableDropped } = require('../node/support/visit.js');
const tools = require('./tools.js');

const MANUAL = readFileSync(`${__dirname}/../../docs/stores/postgres.md`, 'utf8');

describe('migration tools', () => {
  const place = withServer({ fsync: false, stock: true });
  let databases = 0;

  async function application(t, tool, schema, setting = '') {
    const database = `shop_${++databases}`;
    await place.server.say(`CREATE DATABASE ${database}`);
    const url = place.server.url.replace(/\w+$/, database);
    const home = mkdtempSync(`${tmpdir()}/interrex-migration-`);
    t.after(() => rmSync(home, { recursive: true }));
    symlinkSync(`${__dirname}/node_modules`, `${home}/node_modules`);
    await findsTableDropped(`${url}?schema=${schema}`);
    const outbox = await createOutbox(openPool(t, url), `${schema}.outbox`);
    await outbox.sql('CREATE TABLE orders (id serial PRIMARY KEY)');
    await outbox.add(1, 2);
    const position = await outbox.delivers(undefined, [1, 2]);
    const objects = () =>
      outbox.sql(
        "SELECT oid, relname FROM pg_class WHERE relname ~ '^(interrex|outbox)' ORDER BY 1",
      );
    const before = await objects();
    return {
      ...outbox,
      url,
      position,
      migrate: () => tool({ url, setting, home, schema, sql: outboxSchema(outbox.table) }),
      async assertIntact() {
        assert.deepEqual(await objects(), before);
        await outbox.add(3);
        await outbox.delivers(position, [3]);
      },
    };
  }

  for (const [name, tool] of Object.entries(tools)) {
    const [, setting] = new RegExp(`^\\| ${name} \\|.*\\| \`(.*)\` \\|$`, 'm').exec(MANUAL);

    for (const [title, ...advice] of [
      ["the manual's setting", 'public', setting],
      ['a schema of our own', 'interrex'],
    ])
      it(`${name} changes only the application's tables with ${title}`, async (t) => {
        const { migrate, sql, assertIntact } = await application(t, tool, ...advice);
        // Drizzle prints a failed statement, and exits with 0.
        assert.doesNotMatch((await migrate())?.stderr ?? '', /error/i);
        await sql('SELECT note FROM orders');
        await assertIntact();
      });

    it(`${name} is refused or reported without either`, async (t) => {
      const { migrate, assertIntact, url, source, position } = await application(t, tool, 'public');
      if (name === 'TypeORM') {
        await assert.rejects(migrate(), /cannot drop column feed_/);
        await assertIntact();
      } else {
        await migrate();
        assert.ok(await findsTableDropped(`${url}?schema=public`));
        await assert.rejects(drain(source, position), /cannot be read/);
      }
    });
  }
});
