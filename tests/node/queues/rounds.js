'use strict';
// Leaders that end while they add to a queue: killed, stopped between their check and their add, or cut off. As a program:
//   node tests/node/queues/rounds.js LIBRARY [ROUNDS] [unfenced]
// counts the numbers that were lost, doubled, or added by an earlier leader after a later one.

const assert = require('node:assert/strict');
const { spawn } = require('node:child_process');
const { once } = require('node:events');
const path = require('node:path');
const readline = require('node:readline');
const { setTimeout: sleep } = require('node:timers/promises');
const { until } = require('../support/elections.js');
const { startProxy } = require('../support/proxy.js');
const { startRedis } = require('../support/redis.js');
const { RECEIVER_OPTIONS, kill } = require('../support/sigusr2.js');
const { COPIES, Redis } = require('./libraries.js');

const MEMBERS = 3;
const ENDS = ['killed', 'stopped', 'cut off'];
/** So many numbers a leader adds before its end. */
const ADDS = 10;

/** A producer behind a proxy of its own. */
class Producer {
  constructor(settings, proxy) {
    this.proxy = proxy;
    this.term = 0;
    this.lines = [];
    const args = [
      ...RECEIVER_OPTIONS,
      path.join(__dirname, 'producer.js'),
      JSON.stringify({ ...settings, port: proxy.port }),
    ];
    this.process = spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    this.exit = once(this.process, 'exit');
    readline.createInterface({ input: this.process.stdout }).on('line', (line) => {
      this.lines.push(line);
      const [word, term] = line.split(' ');
      if (word === 'leads') this.term = Number(term);
    });
  }

  has(line) {
    return this.lines.includes(line);
  }

  async kill() {
    this.process.kill('SIGKILL');
    await this.exit;
  }
}

/** Plays the rounds; `seed` chooses the first way to end. Gives { jobs, lost, doubled, stale, fenced, ends }. */
async function play(t, { copy, rounds, fenced = true, seed = 0 }) {
  const server = await startRedis();
  t.after(() => server.stop());
  const redis = new Redis(server.port);
  t.after(() => redis.disconnect());
  const settings = { copy, name: 'numbers', fenced };
  const members = [];
  t.after(() => Promise.all(members.map((member) => member.kill())));
  const join = async () => members.push(new Producer(settings, await startProxy(t, server.port)));
  for (let i = 0; i < MEMBERS; i++) await join();

  const wait = 'bull:numbers:wait';
  let newest = 0;
  let refused = 0;
  const leader = () => {
    assert.ok(
      !members.some(({ process }) => process.exitCode !== null),
      'no producer ends by itself',
    );
    return members.reduce((one, other) => (other.term > (one?.term ?? newest) ? other : one), null);
  };
  for (let round = 0; round < rounds; round++) {
    const victim = await until(leader, `a leader above term ${newest}, round ${round}`);
    newest = victim.term;
    const begun = await redis.llen(wait);
    await until(async () => (await redis.llen(wait)) >= begun + ADDS, `adds of term ${newest}`);
    const end = ENDS[(seed + round) % ENDS.length];
    victim.lines.length = 0;
    if (end === 'killed') {
      members.splice(members.indexOf(victim), 1);
      await victim.kill();
      await join();
    } else if (end === 'stopped') {
      kill(victim.process, 'SIGUSR2');
      await until(() => victim.has('stops'), 'it stops');
    } else victim.proxy.silence();
    const successor = await until(leader, `a successor, ${end} in round ${round}`);
    const taken = await redis.llen(wait);
    await until(async () => (await redis.llen(wait)) > taken, `adds of term ${successor.term}`);
    if (end === 'stopped') {
      victim.process.kill('SIGCONT');
      if (fenced) {
        await until(() => victim.has('FENCED'), 'Redis refuses what it adds');
        refused++;
      }
    } else if (end === 'cut off') victim.proxy.restore();
  }
  await sleep(300); // whatever is under way still
  return { ...(await count(redis, wait)), fenced: refused };
}

/** What is in the queue, oldest first: every number once, and no term after a later one. */
async function count(redis, wait) {
  const ids = (await redis.lrange(wait, 0, -1)).reverse();
  const pipeline = redis.pipeline();
  for (const id of ids) pipeline.hget(`bull:numbers:${id}`, 'data');
  const jobs = (await pipeline.exec()).map(([, data]) => JSON.parse(data));
  const numbers = new Set(jobs.map(({ n }) => n));
  let newest = 0;
  let stale = 0;
  for (const { term } of jobs) {
    if (term < newest) stale++;
    newest = Math.max(newest, term);
  }
  const most = Math.max(...numbers);
  return {
    jobs: jobs.length,
    lost: most - numbers.size,
    doubled: jobs.length - numbers.size,
    stale,
  };
}

async function main([copy, rounds = '200', mode]) {
  assert.ok(COPIES.includes(copy), `say which library: ${COPIES.join(', ')}`);
  const endings = [];
  const t = { after: (end) => endings.unshift(end) };
  try {
    const counts = await play(t, { copy, rounds: Number(rounds), fenced: mode !== 'unfenced' });
    const figures = Object.entries(counts).map(([name, figure]) => `${name}=${figure}`);
    console.log(`${copy}${mode ? ` ${mode}` : ''}: rounds=${rounds} ${figures.join(' ')}`);
    if (counts.lost + counts.doubled + counts.stale > 0) process.exitCode = 1;
  } finally {
    for (const end of endings) await end();
  }
}

if (require.main === module) void main(process.argv.slice(2));

module.exports = { play };
