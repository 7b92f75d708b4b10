'use strict';
// Calls through a store that is 50 ms away and writes one message per round trip.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { freshName, leading, started, until } = require('../support/elections.js');
const { drained, joined, spread } = require('../support/groups.js');
const { Site, numbered } = require('../support/keys.js');
const { onMedia, onMedium } = require('../support/media.js');
const { startProxy } = require('../support/proxy.js');
const { oneOf } = require('../support/share.js');

const TIMING = { heartbeat: 1000, timeout: 15_000 };
const upTo = (count) => [...Array(count).keys()];

/** A URL of its own gives a member its own connections, as if it were another process. */
async function distantUrl(t, { url, server }) {
  const afterMembers = { after: (close) => t.signal.addEventListener('abort', close) };
  const { port } = await startProxy(afterMembers, server.port, 25);
  return url.replace(`:${server.port}`, `:${port}`);
}

onMedia(oneOf(['postgres', 'etcd']), (place) => {
  it('a burst of calls shares messages, and each runs once across a handover', async (t) => {
    const options = { ...TIMING, name: freshName() };
    const first = await leading(t, { ...options, url: await distantUrl(t, place) });
    const second = await started(t, { ...options, url: await distantUrl(t, place) });
    const ran = [];
    for (const member of [first, second]) member.handle('echo', (it) => ran.push(it) && it);

    const answers = Promise.all(upTo(500).map((number) => second.ask('echo', number)));
    await until(() => ran.length >= 200, 'the first leader has begun');
    await first.stop();
    assert.deepEqual(await answers, upTo(500));
    assert.equal(ran.length, 500);
    for (const member of [first, second]) assert.ok(member.metrics().messagesSent < 100);
  });
});

onMedium('postgres', (place) => {
  it('probes do not multiply the answers that wait', async (t) => {
    const name = freshName();
    const leader = await leading(t, { ...TIMING, name, url: await distantUrl(t, place) });
    const impatient = { ...TIMING, heartbeat: 10, candidate: false };
    const caller = await started(t, { ...impatient, name, url: place.url });
    const large = 'x'.repeat(5000); // no two fit one message
    leader.handle('read', () => large);

    const answers = await Promise.all(upTo(40).map(() => caller.ask('read')));
    answers.push(await caller.ask('read')); // behind any repeats
    assert.deepEqual(answers, Array(41).fill(large));
    const { messagesSent } = leader.metrics();
    assert.ok(messagesSent < 2 * answers.length, `${messagesSent} messages`);
  });
});

onMedium('etcd', (place) => {
  it('a group hands its keys over under calls', async (t) => {
    const options = { ...TIMING, name: freshName(), partitions: 4 };
    const site = new Site(options, numbered(12));
    const join = async (label) => {
      options.url = await distantUrl(t, place);
      return site.join(t, label);
    };
    const [a, b] = [await join('a'), await join('b')];
    const answers = [];
    let isMoving = true;
    const call = async (key) => {
      while (isMoving) answers.push(await b.ask(key, 'command').then((it) => sleep(20, it)));
    };
    const move = async () => {
      await spread([a, b], [2, 2]);
      await until(() => answers.filter(({ label }) => label === 'a').length >= 24, 'a answers');
      await a.stop();
      await spread([b], [4]);
    };
    await Promise.all([...site.keys.map(call), move().finally(() => (isMoving = false))]);
    assert.ok(answers.every(({ label, holder }) => label === holder));
    assert.deepEqual(site.doubled, []);
  });

  it("a group's signs of life take fewer writes than its renewals", async (t) => {
    const name = freshName();
    const options = { ...TIMING, heartbeat: 50, name, url: place.url, partitions: 2 };
    const hold = (_group, _partition, leadership) => drained(leadership);
    await spread([await joined(t, options, hold), await joined(t, options, hold)], [1, 1]);
    const writes = async (kind) =>
      JSON.parse(await place.server.say('get', `interrex/${kind}/${name}`, '-w', 'json')).kvs[0]
        .version;
    const [news, renewals] = [await writes('news/at'), await writes('record')];
    await sleep(2000);
    await until(async () => (await writes('record')) >= renewals + 40, '40 renewals');
    assert.ok((await writes('news/at')) - news < 30);
  });
});
