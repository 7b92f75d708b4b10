'use strict';
// A group is started again with another list of partitions.

const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const path = require('node:path');
const { it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { promisify } = require('node:util');
const { freshName, started, until } = require('../support/elections.js');
const { joined, open, spread } = require('../support/groups.js');
const { onMedia } = require('../support/media.js');

const COMMAND = path.join(__dirname, '../../../build/interrex');

onMedia(['redis', 'postgres'], (place) => {
  /** One member maps a key, and the other writes a checkpoint. */
  async function use(t, { hasKeys, hasCheckpoint }) {
    const options = { name: freshName(), url: place.url, partitions: 4 };
    const members = [await joined(t, options), await joined(t, options)];
    await spread(members, [2, 2]);
    if (hasKeys) members[0].partitionOf('tenant');
    if (hasCheckpoint) await members[1].election(members[1].owned()[0]).publish(7);
    const observer = await started(t, { name: options.name, url: place.url, hidden: true });
    if (hasKeys && hasCheckpoint) await until(() => observer.value, 'the list is stored');
    else await sleep(2000);
    await Promise.all([...members, observer].map((it) => it.stop()));
    return options;
  }

  it('is refused if keys would get the checkpoints of others, until those are deleted', async (t) => {
    const options = await use(t, { hasKeys: true, hasCheckpoint: true });
    await (await joined(t, options)).stop();
    const changed = open(t, { ...options, partitions: 5 }).on('assigned', assert.fail);
    const { code, message } = await changed.start().catch((error) => error);
    assert.equal(code, 'MISMATCH');
    await changed.stop();
    const [, ...names] = /interrex purge .* '(.+?)' '(.+?)'/.exec(message);
    await promisify(execFile)(COMMAND, ['purge', '--url', place.url, ...names]);
    const group = await joined(t, { ...options, partitions: 5 });
    await spread([group], [5]);
    for (const it of group.owned()) assert.equal(group.election(it).value, null);
  });

  it('is allowed without keys, and without checkpoints', async (t) => {
    const uses = [use(t, { hasCheckpoint: true }), use(t, { hasKeys: true })];
    for (const options of await Promise.all(uses))
      await spread([await joined(t, { ...options, partitions: 5 })], [5]);
  });
});
