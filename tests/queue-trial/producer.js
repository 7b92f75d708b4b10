'use strict';
// A producer of the trial. It reads orders, and prints its term, its warnings and the outcome of each call, all as lines of JSON.
// It never asks whether it leads before it adds: that is left to the view.

const readline = require('node:readline');
const { Election } = require('interrex');
const { load } = require('../node/queues/libraries.js');

const settings = JSON.parse(process.argv[2]);
const ignore = () => {};
const print = (line) => console.log(JSON.stringify(line));

function open({ copy, store, port, queue: name }) {
  const { library, open } = load(copy);
  const address = { host: '127.0.0.1', port };
  if (store === 'PostgreSQL') {
    const options = { connection: { ...address, user: 'postgres', max: 4 } };
    const backend = library.createPostgresBackend;
    const both = [
      new library.Queue(name, options, backend),
      new library.FlowProducer(options, backend),
    ];
    // Otherwise a client that loses its connection while BullMQ has checked it out ends the process.
    for (const it of both)
      it.backend.connection.pool.on('connect', (client) => client.on('error', ignore));
    return both;
  }
  const connection = { ...address, retryStrategy: () => 100, maxRetriesPerRequest: null };
  if (!library) return [open(name, connection)];
  // The events are the record of the order.
  const queue = open(name, connection, { streams: { events: { maxLen: 1_000_000 } } });
  return [queue, new library.FlowProducer({ connection })];
}

const election = new Election({
  name: 'shop',
  url: settings.electionUrl,
  profile: 'fast',
  heartbeat: 250,
  timeout: 2000,
  links: 'off',
});
for (const event of ['error', 'warning'])
  election.on(event, ({ message }) => print({ warning: message }));
const [queue, flowProducer] = open(settings).map((it) => it.on('error', ignore));
const view = election.fence(queue);
const chunked = election.fence(queue, { chunk: settings.chunk });
const flows = flowProducer && election.fence(flowProducer);

const METHODS = {
  add: ([{ name, data, opts }]) => view.add(name, data, opts),
  request: ([{ name, data, opts }]) => election.fence(queue).add(name, data, opts),
  bulk: (jobs) => view.addBulk(jobs),
  chunks: (jobs) => chunked.addBulk(jobs),
  flow: ([parent, ...children], { root, leaves }) =>
    flows.add({
      ...parent,
      queueName: root,
      children: children.map((child) => ({ ...child, queueName: leaves })),
    }),
  schedule: ([{ name, data }], { id }) =>
    view.upsertJobScheduler(id, { pattern: '0 0 1 1 *' }, { name, data }),
};

async function make(call) {
  const { id, method, size, padding = 0 } = call;
  const jobs = Array.from({ length: size }, (_, at) => ({
    name: 'job',
    data: { call: id, at },
    opts: padding ? { jobId: `${id}-${at}`.padEnd(padding, 'x') } : {},
  }));
  try {
    const added = await METHODS[method](jobs, call);
    const all = added.job ? [added, ...added.children].map(({ job }) => job) : [added].flat();
    print({ id, ids: all.map((job) => String(job.id)) });
  } catch (error) {
    print({ id, error: String(error), code: error.code, added: error.added?.length });
  }
}

function obey({ calls, resign }) {
  if (resign) return election.resign().catch(ignore);
  calls.forEach(make);
  print({ began: calls.at(-1).id });
}

async function main() {
  await Promise.all([queue.waitUntilReady?.(), flowProducer?.waitUntilReady(), election.start()]);
  readline
    .createInterface(process.stdin)
    .on('line', (line) => obey(JSON.parse(line)))
    .on('close', () => process.exit(0));
  let known;
  setInterval(() => {
    const term = election.token?.term ?? 0;
    if (term !== known) print({ term: (known = term) });
  }, 25);
}

main();
