'use strict';
// Whoever is on call for one election: a shell with the packed command, and each process's problems() and metrics.

const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');
const { LIMIT_MS } = require('./instance.js');

const PRINTED =
  /^(?<kind>[a-z-]+): (?<name>.*), since .*\n {2}(?<message>.*)\n {2}(?<remedy>.*)$/gm;

const labelsOf = (line) =>
  Object.fromEntries([...line.matchAll(/(\w+)="(.*?)"/g)].map(([, ...pair]) => pair));

class Operator {
  #site;

  /** `service` has the election's `redis`, and the processes that are `serving`. */
  constructor(site, name, service = site) {
    this.#site = site;
    Object.assign(this, { name, service });
  }

  /** Resolves with `status` and `output`, which also go to operator.log. */
  run(command, variables = { REDIS_URL: this.service.redis.url }) {
    const { project, logs } = this.#site;
    const { url, password } = this.service.redis;
    const env = {
      PATH: `${project.folder}/node_modules/.bin:${process.env.PATH}`,
      ...variables,
      ...(password && { INTERREX_URL: url }), // otherwise a remedy has to name the store itself
    };
    return new Promise((resolve) => {
      execFile('sh', ['-c', command], { env, timeout: LIMIT_MS }, (error, stdout, stderr) => {
        const [status, output] = [error?.code ?? error?.signal ?? 0, stdout + stderr];
        const entry = `${new Date().toISOString()} $ ${command}\n${output}status ${status}\n\n`;
        fs.appendFileSync(path.join(logs, 'operator.log'), entry);
        resolve({ status, output });
      });
    });
  }

  /** The problems that `interrex check` prints. */
  async check() {
    const command = `interrex check --name ${this.name} --url "$REDIS_URL"`;
    const { status, output } = await this.run(command);
    const problems = [...output.matchAll(PRINTED)].map(({ groups }) => ({ ...groups }));
    assert.equal(status, problems.length > 0 ? 1 : 0, output);
    if (status === 0) assert.match(output, /^no problems$/m);
    return problems;
  }

  async problems(instance) {
    return JSON.parse(await this.#get(`/problems/${this.name}`, instance));
  }

  /** The series of interrex_problem, for all elections of the process. */
  async metric(instance) {
    const text = await this.#get('/metrics', instance);
    assert.match(text, /^# TYPE interrex_problem gauge$/m);
    return (text.match(/^interrex_problem\{.*/gm) ?? [])
      .map(labelsOf)
      .map(({ name, kind, work }) => ({ election: name, kind, name: work }));
  }

  async #get(route, instance) {
    const { status, body } = await this.#site.request(`GET ${route}`, instance);
    assert.equal(status, 200, `${route} of ${instance.name}: ${body}`);
    return body;
  }
}

module.exports = { Operator };
