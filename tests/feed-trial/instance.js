'use strict';
// An instance of the trial's application. It prints its feed's status and warnings as lines of JSON, as instance.py does.

const { Election } = require('interrex');
const { feedQueue } = require('interrex/bullmq');
const { postgresOutbox, redisStream } = require('interrex/sources');
const { Pool } = require('pg');
const { Redis, load } = require('../node/queues/libraries.js');

const settings = JSON.parse(process.argv[2]);
const host = '127.0.0.1';
const ignore = () => {};
const print = (line) => console.log(JSON.stringify(line));

function openSource({ source, sourcePort: port, retention }) {
  if (source === 'outbox') {
    const pool = new Pool({ host, port, user: 'postgres' }).on('error', ignore);
    return postgresOutbox(pool, { table: 'outbox', retention });
  }
  const toJobs = ({ fields }) => [{ name: 'event', data: JSON.parse(fields.event) }];
  return redisStream(new Redis({ host, port }).on('error', ignore), { key: 'events' }, toJobs);
}

const source = openSource(settings);
const election = new Election({
  name: 'shop',
  url: settings.electionUrl,
  profile: 'fast',
  links: 'off',
});
election.on('error', ignore).on('warning', ({ message }) => print({ warning: message }));
const natMap = Object.fromEntries(
  settings.queuePorts.map(([real, port]) => [`${host}:${real}`, { host, port }]),
);
const connection = { sentinels: [{ host, port: settings.sentinelPort }], name: 'main', natMap };
const queue = load('bullmq-6').open('jobs', connection).on('error', ignore);

// The shipped sources never repeat a position, so this imitates one that does.
const feed = feedQueue(queue, election, { name: 'events' }, async function* (context) {
  let previous;
  for await (const item of source(context)) {
    yield previous && item.jobs[0]?.data.sharesPosition ? { ...item, position: previous } : item;
    previous = item.position;
  }
});

setInterval(() => {
  const { isOwner, isFailing, isStopped, lastError } = feed.status();
  print({ isOwner, isFailing, isStopped, cause: lastError?.cause, remedy: lastError?.remedy });
}, 50);
process.once('SIGTERM', () => election.stop().then(() => process.exit(0)));
election.start();
