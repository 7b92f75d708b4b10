'use strict';
// Partitions on real backends and in several processes, judged by the work that gets done.

const assert = require('node:assert/strict');
const http = require('node:http');
const { once } = require('node:events');
const { it } = require('node:test');
const { prometheus } = require('interrex/metrics');
const { statusPage } = require('interrex/status');
const { Registry } = require('prom-client');
const { run } = require('../support/child.js');
const { freshName, until } = require('../support/elections.js');
const { TIMING, drained, joined, spread } = require('../support/groups.js');
const { onMedia, onMedium } = require('../support/media.js');
const { startRedis } = require('../support/redis.js');

onMedia(['memory', 'local', 'redis', 'postgres', 'etcd'], (place) => {
  it('each assignment resumes from the last checkpoint, and a join moves only its share', async (t) => {
    const at = { name: freshName(), url: place.url, partitions: 6 };
    const resumed = Array.from({ length: 6 }, () => []);
    async function handler(group, partition, leadership) {
      const election = group.election(partition);
      const checkpoint = election.value ?? 0;
      resumed[partition].push(checkpoint);
      await drained(leadership);
      await election.publish(checkpoint + 1);
    }
    const calls = (count) => until(() => resumed.flat().length >= count, `${count} handlers start`);
    const first = await joined(t, at, handler);
    await calls(6);
    const second = await joined(t, at, handler);
    await calls(9);
    await spread([first, second], [3, 3]);
    await second.setEligible(false);
    await calls(12);
    await first.stop();
    await second.setEligible(true);
    await calls(18);
    assert.deepEqual(resumed.map(String).sort(), [
      ...['0,1', '0,1', '0,1'],
      ...['0,1,2,3', '0,1,2,3', '0,1,2,3'],
    ]);
    const problems = [...first.problems, ...second.problems];
    assert.deepEqual(
      problems.filter((it) => 'partition' in it),
      [],
    );
  });
});

const MEMBER = `
  const { Partitions } = require('interrex');
  const group = new Partitions(settings);
  let saved = 0;
  group.start();
  group.run(async (partition) => {
    await group.election(partition).publish('saved');
    if (++saved === settings.partitions) ready();
  });`;

onMedium('redis', (place) => {
  const at = (more) => ({ ...TIMING, name: freshName(), url: place.url, partitions: 4, ...more });

  it("takes over a killed process's partitions, with their checkpoints", async (t) => {
    const options = at();
    const child = run(t, `const ready = () => console.log('ready'); ${MEMBER}`, options);
    await child.line('ready');
    const values = [];
    const group = await joined(t, options, (it, p) => values.push(it.election(p).value));
    await spread([group], [2]);
    child.kill('SIGKILL');
    await until(() => values.length === 4, 'all four are resumed');
    assert.deepEqual(values, Array(4).fill('saved'));
  });

  const endings = {
    'process.exit()': `const ready = () => process.exit(); ${MEMBER}`,
    'the end of an unref()ed process': `const ready = () => group.unref(); ${MEMBER}`,
    'the end of a worker thread': `
      const { Worker } = require('node:worker_threads');
      const program = ${JSON.stringify(`
        const { parentPort, workerData: settings } = require('node:worker_threads');
        const ready = () => parentPort.postMessage(0); ${MEMBER}`)};
      const worker = new Worker(program, { eval: true, workerData: settings });
      worker.on('message', () => worker.terminate());`,
  };
  for (const [ending, program] of Object.entries(endings)) {
    it(`releases its partitions at ${ending}`, async (t) => {
      // Under `safe`, only a released record is claimed as vacant.
      const options = at({ takeover: 'safe' });
      assert.equal((await run(t, program, options).ended()).code, 0);
      const group = await joined(t, options);
      await spread([group], [4]);
      for (const partition of group.partitions)
        assert.match(group.election(partition).history().join(), /claims: vacant/);
    });
  }

  it('shows on the status page and in metrics', async (t) => {
    const options = at();
    const group = await joined(t, options);
    await spread([group], [4]);
    const server = http.createServer(statusPage(group)).listen(0, '127.0.0.1');
    t.after(() => server.close().closeAllConnections());
    await once(server, 'listening');
    const headers = { accept: 'text/event-stream' };
    const [response] = await once(
      http.get({ ...server.address(), host: '127.0.0.1', headers }),
      'response',
    );
    let text = '';
    for await (const chunk of response) if (/^data: .*\n/m.test((text += chunk))) break;
    assert.equal(JSON.parse(/^data: (.*)/m.exec(text)[1]).name, options.name);
    const registry = new Registry();
    prometheus(registry);
    const lines = [
      ['', 4],
      ['_owned', 4],
      ['_unowned', 0],
    ].map(([suffix, value]) => `interrex_partitions${suffix}{name="${options.name}"} ${value}\n`);
    await until(async () => {
      const scraped = await registry.metrics();
      return lines.every((line) => scraped.includes(line));
    }, lines.join(''));
  });

  for (const copy of ['bullmq-6', 'bullmq-5', 'bull']) {
    it(`fences each partition of one ${copy} queue separately`, async (t) => {
      const { open } = require('../queues/libraries.js').load(copy);
      const { countOf, frozenAt } = require('../queues/members.js');
      const options = at({ partitions: 2 });
      const group = await joined(t, options);
      const queues = [];
      function queueOf(election) {
        queues.push(open(options.name, { host: '127.0.0.1', port: place.server.port }));
        return election.fence(queues.at(-1));
      }
      t.after(() => Promise.all(queues.map((queue) => queue.close())));
      const [zero, one] = [0, 1].map((partition) => queueOf(group.election(partition)));
      await spread([group], [2]);
      const stale = queueOf(frozenAt(group.election(1)));
      await group.setEligible(false);
      await assert.rejects(zero.add('job', {}), { code: 'NOT_LEADER' });
      await group.setEligible(true);
      await spread([group], [2]);
      for (const queue of [zero, one, zero, one]) await queue.add('job', {});
      await assert.rejects(stale.add('job', {}), { code: 'FENCED' });
      assert.equal(await countOf(zero), 4);
    });
  }
});

it('reports an outage once, however many partitions it has', async (t) => {
  const server = await startRedis();
  t.after(() => server.stop());
  const group = await joined(t, { name: freshName(), url: server.url, partitions: 16 });
  await spread([group], [16]);
  await server.kill();
  await spread([group], [0]);
  await until(() => group.problems.some(({ code }) => code === 'UNREACHABLE'), 'it is reported');
  await server.run();
  await spread([group], [16]);
  const messages = group.problems.map(({ message }) => message);
  assert.deepEqual(messages, [...new Set(messages)]);
  assert.ok(messages.length < 8, messages.join('\n'));
});
