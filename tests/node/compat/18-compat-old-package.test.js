'use strict';
// Candidate against node-raft-redis: each known fault of that package undone, and no leader where it still runs.

const assert = require('node:assert/strict');
const net = require('node:net');
const { after, before, describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { candidateOn, cluster, freshKind, told } = require('../support/candidates.js');
const { run } = require('../support/child.js');
const { next, until } = require('../support/elections.js');
const { startProxy } = require('../support/proxy.js');
const { freePort, startRedis } = require('../support/redis.js');

const ID = /^[0-9a-f]{32}$/;
const CHILD = `const { Candidate } = require('interrex/compat/node-raft-redis');
const candidate = new Candidate(settings);
for (const event of ['elected', 'defeated', 'statechange', 'error'])
  candidate.on(event, (argument) => console.log(event, argument?.code ?? argument ?? ''));
candidate.start().then(() => console.log('started', candidate.id, candidate.state));`;

let server;
before(async () => (server = await startRedis()));
after(() => server.stop());

const at = (port = server.port) => ({ host: '127.0.0.1', port });
const lastClaim = ({ election }) => election.history().findLast((line) => /claims: /.test(line));

describe('faults undone:', () => {
  it('no votes pile up: one leader a term, one at a time, through many re-elections', async (t) => {
    const { all } = await cluster(t, server, 5);
    const wins = [];
    for (const candidate of all)
      candidate.on('elected', () => wins.push(candidate.election.token?.term));
    let most = 0;
    const watch = setInterval(() => {
      most = Math.max(most, all.filter(({ state }) => state === 'leader').length);
    }, 1);
    t.after(() => clearInterval(watch));
    for (let round = 1; round <= 10; round++) {
      await all.find(({ state }) => state === 'leader').reelect();
      await until(() => wins.length >= round, 'somebody is elected');
      await until(() => all.some(({ state }) => state === 'leader'), 'and leads');
    }
    assert.equal(new Set(wins).size, wins.length, `a term twice: ${wins}`);
    assert.deepEqual(
      wins,
      wins.toSorted((a, b) => a - b),
    );
    assert.equal(most, 1);
  });

  it('a leader that is cut off is none any more when the next one is elected', async (t) => {
    const kind = freshKind();
    const proxy = await startProxy(t, server.port);
    const child = run(
      t,
      `process.on('unhandledRejection', () => console.log('unhandled'));
       ${CHILD}
       let last;
       setInterval(() => candidate.state === 'leader' && (last = Date.now()), 1);
       candidate.on('defeated', () => console.log('last', last));
       process.on('SIGTERM', () => candidate.stop().then(() => process.exit()));`,
      { redis: at(proxy.port), kind },
    );
    await child.line('elected');
    const successor = candidateOn(t, server, { kind });
    await successor.start();
    assert.equal(successor.state, 'follower');
    const elected = next(successor, 'elected');
    proxy.silence();
    await elected;
    const electedAt = Date.now();
    const last = Number(await child.line('last'));
    assert.ok(last <= electedAt, `it led ${last - electedAt} ms too long`);
    // It lives on as a follower, without an unhandled rejection.
    await sleep(1000);
    assert.equal(child.lines.filter((line) => line === 'statechange leader').length, 1);
    assert.ok(!child.lines.includes('unhandled'));
    child.kill('SIGTERM');
    assert.equal((await child.ended()).code, 0);
  });

  it('an unreachable store is an error event, or a warning, and never the end', async (t) => {
    const port = await freePort();
    const listening = candidateOn(t, { port }, { kind: freshKind() });
    const error = next(listening, 'error');
    listening.start();
    assert.equal((await error)[0].code, 'UNREACHABLE');
    await listening.stop();
    const child = run(
      t,
      `const { Candidate } = require('interrex/compat/node-raft-redis');
       const candidate = new Candidate(settings);
       process.on('warning', ({ code }) => {
         console.log('warning', code);
         candidate.stop().then(() => console.log('stopped', candidate.state));
       });
       candidate.start();`,
      { redis: at(port), kind: freshKind() },
    );
    assert.equal(await child.line('warning'), 'UNREACHABLE');
    assert.equal(await child.line('stopped'), 'follower');
    assert.equal((await child.ended()).code, 0);
  });

  /** False where the leader ended by its own deadline, as one does that stood still with its machine. */
  async function isLeftAlone(t) {
    const { kind, leader } = await cluster(t, server, 2);
    let reason;
    leader.election.on('defeated', (defeat) => (reason ??= defeat.reason));
    const child = run(
      t,
      `const now = Date.now;
       Date.now = () => now() + 3000;
       ${CHILD}
       setInterval(async () => console.log('sees', (await candidate.getInstances()).length), 100);`,
      { redis: at(), kind },
    );
    await child.line('started');
    await child.line('sees 3');
    await sleep(2000); // longer than the time-out
    if (reason === 'expired' || reason === 'cut-off') return false;
    assert.match(await child.line('started'), /follower$/);
    assert.equal(reason, undefined);
    assert.equal(leader.state, 'leader');
    assert.deepEqual(told(leader, 'defeated'), []);
    assert.equal((await leader.getInstances()).length, 3);
    assert.ok(!child.lines.includes('elected'));
    assert.equal(child.lines.at(-1), 'sees 3');
    return true;
  }

  it('a clock that is 3 s ahead deposes nobody and declares nobody dead', async (t) => {
    for (let attempt = 1; !(await isLeftAlone(t)); attempt++)
      assert.ok(attempt < 5, 'its leader never keeps its leadership');
  });

  it('stop resigns, ends as a follower, and is legal at any time', async (t) => {
    const { leader, followers } = await cluster(t, server, 2);
    const elected = next(followers[0], 'elected');
    await leader.stop();
    assert.equal(leader.state, 'follower');
    await elected;
    assert.match(lastClaim(followers[0]), /claims: vacant/);
    assert.deepEqual(told(leader, 'defeated', 'statechange').slice(-2), [
      ['defeated', undefined],
      ['statechange', 'follower'],
    ]);
    await leader.stop();
    const fresh = candidateOn(t, server, { kind: freshKind() });
    await fresh.stop();
    const start = fresh.start();
    await fresh.stop();
    await assert.rejects(start, { code: 'STOPPED' });
    assert.equal(fresh.state, 'follower');
    assert.deepEqual(told(fresh, 'elected', 'defeated', 'error'), []);
  });

  it('stop is legal, too, while the server is gone', async (t) => {
    const other = await startRedis();
    t.after(() => other.stop());
    const candidate = candidateOn(t, other, { kind: freshKind() });
    await candidate.start();
    await other.kill();
    await candidate.stop();
    assert.equal(candidate.state, 'follower');
    assert.deepEqual(told(candidate, 'elected', 'defeated').at(-1), ['defeated', undefined]);
  });

  it('a follower that was stopped and started again misses no message', async (t) => {
    const { leader, followers } = await cluster(t, server, 2);
    const [follower] = followers;
    const { id } = follower;
    await follower.stop();
    await follower.start();
    assert.notEqual(follower.id, id);
    await until(
      () => leader.election.members().some((member) => member.id === follower.id),
      'the leader sees it again',
    );
    follower.log.length = 0;
    await leader.messageFollowers('one');
    await leader.messageAll('two');
    await leader.messageTo(follower.id, 'three');
    await until(() => told(follower, 'message').length === 3, 'all three arrived');
    assert.deepEqual(
      told(follower, 'message:from:leader').map(([, { message }]) => message),
      ['one', 'two', 'three'],
    );
  });

  it('no KEYS, no SCAN, and few commands', async (t) => {
    const other = await startRedis();
    t.after(() => other.stop());
    const { all } = await cluster(t, other, 3);
    await other.command('CONFIG', 'RESETSTAT');
    const begun = performance.now();
    await sleep(2000);
    for (const candidate of all) await candidate.getInstances();
    const stats = await other.command('INFO', 'commandstats');
    const seconds = (performance.now() - begun) / 1000;
    assert.doesNotMatch(stats, /cmdstat_(keys|scan|get):/);
    assert.match(stats, /cmdstat_evalsha/);
    const calls = [...stats.matchAll(/calls=(\d+)/g)].reduce((sum, [, n]) => sum + Number(n), 0);
    // It is 38, those that scripts call included.
    const rate = calls / seconds / all.length;
    assert.ok(rate > 5 && rate < 50, `${rate} commands per second and candidate: ${stats}`);
  });

  it("':' in a kind breaks nothing, and keeps kinds apart", async (t) => {
    const kind = `${freshKind()}:a:b`;
    const { leader, followers } = await cluster(t, server, 2, { kind });
    const other = candidateOn(t, server, { kind: kind.slice(0, kind.indexOf(':')) });
    await other.start();
    assert.equal(other.state, 'leader');
    const instances = await leader.getInstances();
    assert.equal(instances.length, 2);
    for (const { id } of instances) assert.match(id, ID);
    const got = next(followers[0], 'message:from:leader');
    await leader.messageTo(followers[0].id, 'by id');
    assert.deepEqual(await got, [{ message: 'by id', from: leader.id }]);
  });

  it('a leader that is killed is succeeded at once', async (t) => {
    const kind = freshKind();
    const child = run(t, CHILD, { redis: at(), kind });
    await child.line('elected');
    const id = (await child.line('started')).slice(0, 32);
    const successor = candidateOn(t, server, { kind });
    await successor.start();
    assert.deepEqual(told(successor, 'defeated'), [['defeated', id]]);
    const elected = next(successor, 'elected');
    child.kill('SIGKILL');
    await elected;
    assert.match(lastClaim(successor), /claims: its holder is gone/);
    await until(
      async () => (await successor.getInstances()).length === 1,
      'the dead one is no instance any more',
    );
  });
});

describe('beside the old package:', () => {
  const WARN = `process.on('warning', ({ code, message }) => console.log('warning', code, message));
${CHILD}`;

  /** An instance of the old package, as far as the server sees it: somebody on its channel. */
  async function oldInstance(t, port, kind, password) {
    const socket = net.connect(port, '127.0.0.1').on('error', () => {});
    t.after(() => socket.destroy());
    if (password) socket.write(`AUTH ${password}\r\n`);
    socket.write(`SUBSCRIBE consensus-events:${kind}\r\n`);
    let reply = '';
    socket.on('data', (data) => (reply += data));
    await until(() => reply.includes(':1\r\n'), 'it listens');
    return socket;
  }

  it('it starts as a follower, says why, and leads once the old instance has gone', async (t) => {
    const other = await startRedis({ password: 'a p@ss' });
    t.after(() => other.stop());
    const kind = freshKind();
    const old = await oldInstance(t, other.port, kind, '"a p@ss"');
    const child = run(t, WARN, { redis: { url: other.url }, kind });
    assert.match(await child.line('started'), /follower$/);
    assert.match(
      await child.line('warning'),
      new RegExp(`^INTERREX_NODE_RAFT_REDIS .*consensus-events:${kind}.*does not lead until`),
    );
    await sleep(2000);
    assert.ok(!child.lines.includes('statechange leader'), child.lines.join());
    old.destroy();
    await child.line('elected');
  });

  it('it steps down for an old instance that comes later, but not for another kind', async (t) => {
    const kind = freshKind();
    await oldInstance(t, server.port, freshKind());
    const candidate = candidateOn(t, server, { kind });
    await candidate.start();
    assert.equal(candidate.state, 'leader');
    await oldInstance(t, server.port, kind);
    await until(() => candidate.state === 'follower', 'it steps down');
    await candidate.election.setEligible(true);
    await sleep(2500); // longer than a member waits after it has resigned
    assert.equal(told(candidate, 'elected').length, 1);
  });

  it("it leaves the application's setEligible(false) in force", async (t) => {
    const kind = freshKind();
    const first = candidateOn(t, server, { kind });
    await first.election.setEligible(false);
    first.start();
    await until(() => first.election.connected, 'it has joined');
    await sleep(1000);
    assert.deepEqual(told(first, 'elected'), []);
    await first.election.setEligible(true);
    await until(() => first.state === 'leader', 'it leads');
  });
});
