'use strict';
// The application's surroundings: its servers, its replicas, and a load balancer that never retries.

const fs = require('node:fs');
const http = require('node:http');
const path = require('node:path');
const { text } = require('node:stream/consumers');
const { Queue } = require('bullmq');
const { startPostgres } = require('../../node/support/postgres.js');
const { freePort, startRedis } = require('../../node/support/redis.js');
const { startCollector } = require('./collectors.js');
const { BOOT, Instance, LIMIT_MS, logFolder, until } = require('./instance.js');
const { Journal } = require('./journal.js');
const { Load } = require('./load.js');
const { Project } = require('./project.js');

class Site {
  load = new Load();
  project = new Project();
  /** Every replica that was started. */
  replicas = [];
  /** Those that get requests. */
  serving = [];
  /** The name of the replica that got SIGKILL. */
  killed;
  /** Functions that close the checks' own clients, before the servers stop. */
  closers = [];
  /** Further variables for the replicas. */
  environment = {};
  #queues = new Map();
  #turn = 0;

  constructor(name) {
    this.logs = logFolder(name);
    this.journal = new Journal(path.join(this.logs, 'journal'));
  }

  /** `extend(project)` runs before the build. With `persists`, Redis keeps its data through a restart. */
  async open(features, { extend, persists } = {}) {
    this.redis = await startRedis({ persists });
    this.postgres = await startPostgres({ maxConnections: 120, fsync: false });
    this.observe = await startCollector();
    this.sentry = await startCollector();
    await this.#build(features, extend);
  }

  async #build(features, extend) {
    const { project } = this;
    await project.generate();
    await project.run('npx nest generate module shop');
    fs.cpSync(path.join(__dirname, '../shop'), path.join(project.folder, 'src/shop'), {
      recursive: true,
    });
    const exported = features.map((name) => `export * from './${name}.js';\n`);
    project.write('src/shop/features/index.ts', exported.join(''));
    project.beforeListen('app.enableShutdownHooks();');
    project.replace('src/main.ts', '?? 3000', "?? 3000, '127.0.0.1'");
    extend?.(project);
    await project.run('npm run build');
  }

  /** Starts a replica, and gives it traffic once it answers. */
  async start() {
    const port = await freePort();
    const name = `replica-${this.replicas.length + 1}`;
    const replica = new Instance({
      name,
      project: this.project,
      command: 'node --import ./dist/shop/instrument.js dist/main.js',
      logs: this.logs,
      observe: this.observe,
      environment: {
        PORT: port,
        REPLICA: name,
        SERVING: this.serving.length,
        JOURNAL: this.journal.file,
        REDIS_URL: this.redis.url,
        DATABASE_URL: this.postgres.url,
        SENTRY_DSN: `http://made_up@${this.sentry.address}/1`,
        OBSERVE_APP_KEY: 'made-up',
        OBSERVE_APP_SECRET: 'made-up',
        ...this.environment,
      },
    });
    this.replicas.push(Object.assign(replica, { port, connecting: new Set() }));
    const answers = async () => (await this.request('GET /', replica)).status === 200;
    await replica.until(answers, 'it answers', BOOT);
    this.serving.push(replica);
    return replica;
  }

  async kill(replica) {
    this.#withdraw(replica);
    this.killed = replica.name;
    await replica.stop('SIGKILL');
  }

  /** Sends SIGTERM once the replica has accepted its last request, without waiting for the responses. */
  async retire(replica) {
    this.#withdraw(replica);
    await replica.until(() => replica.connecting.size === 0, 'it accepts its requests');
    await replica.stop('SIGTERM');
  }

  #withdraw(replica) {
    this.serving = this.serving.filter((other) => other !== replica);
  }

  /** The leader of the `forRoot` election. */
  leader() {
    const latest = () => this.journal.events('elected').at(-1)?.replica;
    return until(() => this.serving.find(({ name }) => name === latest()), 'a replica leads');
  }

  async standby() {
    const leader = await this.leader();
    return this.serving.find((replica) => replica !== leader);
  }

  /** `route` is like 'GET /'. If the connection fails, `status` is the error's code. */
  request(route, replica = this.serving[this.#turn++ % this.serving.length]) {
    const [method, path] = route.split(' ');
    const request = http.request({
      host: '127.0.0.1',
      port: replica.port,
      method,
      path,
      agent: false,
      // The interim response shows that the request has left the listen backlog, which a closing server resets.
      headers: { expect: '100-continue', 'content-length': 0, 'x-tenant': 'acme' },
      signal: AbortSignal.timeout(LIMIT_MS),
    });
    replica.connecting.add(request);
    for (const event of ['continue', 'close']) {
      request.on(event, () => replica.connecting.delete(request));
    }
    return new Promise((resolve, reject) =>
      request.on('response', resolve).on('error', reject).end(),
    )
      .then(async (response) => ({ status: response.statusCode, body: await text(response) }))
      .catch((error) => ({ status: error.code, body: error.message }))
      .then((answer) => ({ ...answer, route, replica: replica.name }));
  }

  queue(name) {
    if (!this.#queues.has(name)) {
      this.#queues.set(name, new Queue(name, { connection: { url: this.redis.url } }));
    }
    return this.#queues.get(name);
  }

  /** The keys of the committed rows of one kind, oldest first. */
  async effects(kind) {
    const rows = await this.postgres.say(
      `select key from effects where kind = '${kind}' order by id`,
    );
    return rows.split('\n').filter(Boolean);
  }

  async close() {
    await Promise.all([
      this.load.stop(),
      ...this.replicas.map((replica) => replica.stop('SIGKILL')),
    ]);
    await Promise.all([...this.#queues.values()].map((queue) => queue.close()));
    await Promise.all(this.closers.map((close) => close()));
    for (const server of [this.redis, this.postgres, this.observe, this.sentry])
      await server?.stop();
    this.project.remove();
  }
}

module.exports = { Site };
