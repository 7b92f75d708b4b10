'use strict';
// Members of one election whose queues are in different places: the one that gets no jobs is warned, and nobody else.

const assert = require('node:assert/strict');
const { after, before, describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { freshName, started, until } = require('../support/elections.js');
const { joined, spread } = require('../support/groups.js');
const { startNode, startRedis } = require('../support/redis.js');
const { Cluster, Redis, createClient, load } = require('../queues/libraries.js');
const { SHARE, countOf, frozenAt } = require('../queues/members.js');

const ELECTION_ACL =
  '~interrex:* resetchannels &interrex:* -@all +client|setname +select +script|load +eval +evalsha +info +time +exists ' +
  '+hget +hmget +hgetall +hlen +hset +hdel +publish +subscribe +unsubscribe +pubsub|numsub';

let server;
before(async () => (server = await startRedis()));
after(() => server.stop());

const warningsOf = ({ log }) => log.filter(([event]) => event === 'warning').map(([, it]) => it);
const warned = (election) => until(() => warningsOf(election)[0], 'a warning');
const at = (more) => ({ host: '127.0.0.1', port: server.port, ...more });

function queueOf(t, election, prefix, { copy = 'bullmq-6', connection = at(), ...options } = {}) {
  const { open } = load(copy);
  const queue = open(election.toJSON().name.replace('/', '-'), connection, { prefix, ...options });
  queue.on('error', () => {});
  t.after(() => queue.close());
  return election.fence(queue);
}

/** Returns a function that adds a member to a new election. The first one leads. */
function election(t, url = server.url) {
  const name = freshName();
  let count = 0;
  return async (label) => {
    const member = await started(t, { name, url, label, timeout: 3000 });
    if (count++ === 0) await member.whenLeader();
    return member;
  };
}

describe('a queue that no leader feeds', { concurrency: true }, () => {
  for (const copy of SHARE) {
    it(`${copy}: the standby with another prefix is warned, and the one with the same is not`, async (t) => {
      const join = election(t);
      const [leader, same] = [await join('staging'), await join()];
      const fed = queueOf(t, leader, 'staging', { copy });
      queueOf(t, same, 'staging', { copy });
      await sleep(1500); // the leader has been idle for a while
      const other = await join();
      const starved = queueOf(t, other, 'production', { copy });
      queueOf(t, other, 'production', { copy });
      const warning = await warned(other);
      assert.equal(warning.code, 'CONFIG');
      assert.match(warning.message, /leader, staging, .* "production" .* its own namespace/);
      await fed.add('job', {});
      assert.deepEqual([await countOf(fed), await countOf(starved)], [1, 0]);
      assert.deepEqual([leader, same, other].map(warningsOf), [[], [], [warning]]);
    });
  }

  it('the remedy works: with a namespace each, both add their jobs', async (t) => {
    const name = freshName();
    for (const namespace of ['staging', 'production']) {
      const member = await started(t, { name, namespace, url: server.url, timeout: 20_000 });
      const queue = queueOf(t, member, namespace);
      await member.lead(() => queue.add('job', {}), { keep: true });
      assert.equal(await countOf(queue), 1);
    }
  });

  it('another database number counts, with ioredis and with node-redis', async (t) => {
    const join = election(t);
    const [leader, same, other] = [await join(), await join(), await join()];
    const client = async (database) => {
      const it = await createClient({ url: `${server.url}/${database}` }).connect();
      t.after(() => it.destroy());
      return it;
    };
    queueOf(t, leader, 'bull', { connection: { url: `${server.url}/1` } });
    queueOf(t, same, 'bull', { connection: await client(1) });
    queueOf(t, other, 'bull', { connection: await client(2) });
    assert.match((await warned(other)).message, /"bull" in Redis database 2/);
    assert.deepEqual(warningsOf(same), []);
  });

  it("so does ioredis's keyPrefix, which Bull accepts", async (t) => {
    const join = election(t);
    const [leader, other] = [await join(), await join()];
    for (const [member, keyPrefix] of [
      [leader, 'staging:'],
      [other, 'production:'],
    ]) {
      const client = new Redis(at({ keyPrefix }));
      t.after(() => client.disconnect());
      queueOf(t, member, 'bull', { copy: 'bull', createClient: () => client });
    }
    assert.match((await warned(other)).message, /"production:bull"/);
  });

  it('it needs no permission beyond those in the manual', async (t) => {
    const own = await startRedis();
    await own.command('ACL', 'SETUSER', 'interrex', 'on', '>word', ...ELECTION_ACL.split(' '));
    const join = election(t, `redis://interrex:word@127.0.0.1:${own.port}`);
    const members = { staging: await join(), production: await join() };
    for (const [prefix, member] of Object.entries(members)) {
      const rules = [`~${prefix}:*`, `~{${prefix}:*`, '+@all', '-@dangerous', '+info', '-script'];
      await own.command('ACL', 'SETUSER', prefix, 'on', '>word', ...rules);
      const connection = at({ port: own.port, username: prefix, password: 'word' });
      queueOf(t, member, prefix, { connection });
    }
    t.after(() => own.stop());
    assert.match((await warned(members.production)).message, /"production"/);
    assert.match(await own.command('ACL', 'LOG'), /^\*0\r/);
  });

  it('on Redis Cluster', async (t) => {
    const node = await startNode();
    await node.command('CONFIG', 'SET', 'cluster-announce-ip', '127.0.0.1'); // a lone node knows none
    const join = election(t);
    const members = { '{staging}': await join(), '{production}': await join() };
    for (const [prefix, member] of Object.entries(members)) {
      const connection = new Cluster([at({ port: node.port })]);
      queueOf(t, member, prefix, { connection });
      t.after(() => connection.disconnect());
    }
    t.after(() => node.stop());
    assert.match((await warned(members['{production}'])).message, /"\{production\}"/);
  });

  it('a failover warns whoever it leaves without jobs, and nobody who shares the prefix', async (t) => {
    const join = election(t);
    const members = [await join('a'), await join('b'), await join('c')];
    const [a, b, c] = members;
    for (const member of members) queueOf(t, member, member === c ? 'production' : 'staging');
    await warned(c);
    await a.transfer(b.id);
    await until(() => warningsOf(c).length === 2, 'a warning about the second leader');
    assert.deepEqual([a, b].map(warningsOf), [[], []]);
    await b.transfer(c.id);
    for (const member of [a, b]) assert.match((await warned(member)).message, /leader, c, /);
  });

  it('a leader that sets no flags, as earlier releases do, causes no warning', async (t) => {
    const own = await startRedis();
    const join = election(t);
    const [leader, standby] = [await join(), await join()];
    const connection = at({ port: own.port });
    queueOf(t, frozenAt(leader), 'bull', { connection });
    queueOf(t, standby, 'bull', { connection });
    t.after(() => own.stop());
    const asked = async () => /NOSCRIPT:count=(\d+)/.exec(await own.command('INFO', 'errorstats'));
    await until(async () => (await asked())?.[1] >= 4, 'four rounds');
    assert.deepEqual(warningsOf(standby), []);
  });

  it('members that agree send nothing more, however many prefixes they have', async (t) => {
    const own = await startRedis();
    const join = election(t);
    const [leader, standby] = [await join(), await join()];
    const connection = new Redis(at({ port: own.port }));
    for (let tenant = 0; tenant < 20; tenant++) queueOf(t, leader, `t${tenant}`, { connection });
    queueOf(t, standby, 't19', { connection });
    t.after(() => (connection.disconnect(), own.stop()));
    const stats = () => own.command('INFO', 'commandstats');
    const calls = async () => (await stats()).match(/cmdstat_eval(sha)?:calls=\d+/g);
    await until(
      async () => /evalsha:calls=(\d+).*failed_calls=(?!\1\r)/.test(await stats()),
      'a flag',
    );
    await sleep(2500);
    const settled = await calls();
    await sleep(2500);
    assert.deepEqual(await calls(), settled);
    assert.match(await own.command('INFO', 'memory'), /number_of_cached_scripts:[23]\r/);
    assert.deepEqual(warningsOf(standby), []);
  });

  it('in a group of partitions, both environments are warned', async (t) => {
    const place = { name: freshName(), url: server.url, partitions: 2, timeout: 3000 };
    const groups = [];
    for (const label of ['staging', 'production'])
      groups.push(await joined(t, { ...place, label }));
    await spread(groups, [1, 1]);
    for (const [index, prefix] of ['staging', 'production'].entries())
      queueOf(t, groups[index].election(groups[index].owned()[0]), prefix);
    await until(() => groups.every(({ problems }) => problems.length > 0), 'two warnings');
    assert.match(groups[0].problems[0].message, /member production .* "staging"/);
    assert.match(groups[1].problems[0].message, /member staging .* "production"/);
  });

  it('a group whose partitions have their own prefixes is not warned', async (t) => {
    const place = { name: freshName(), url: server.url, partitions: 3, timeout: 3000 };
    const groups = [await joined(t, place), await joined(t, place)];
    await until(() => groups.map((it) => it.owned().length).sort() + '' === '1,2', 'a spread');
    for (const group of groups)
      for (const tenant of group.owned()) queueOf(t, group.election(tenant), `tenant-${tenant}`);
    // A mismatch that begins later has been reported by then.
    await sleep(1500);
    const join = election(t);
    queueOf(t, await join(), 'staging');
    const other = await join();
    queueOf(t, other, 'production');
    await warned(other);
    assert.deepEqual(
      groups.flatMap(({ problems }) => problems.map(({ message }) => message)),
      [],
    );
  });
});
