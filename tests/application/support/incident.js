'use strict';
// The steps that all incidents share: the election is healthy, a problem is named, its remedy is run, and it clears.

const assert = require('node:assert/strict');
const { LIMIT_MS, until } = require('./instance.js');

const PAUSE_MS = 2000;

class Incident {
  #t;
  #operator;
  #causedAt;
  #remediedAt;

  constructor(t, operator) {
    this.#t = t;
    this.#operator = operator;
  }

  /** The cause follows this call. */
  async begin() {
    await this.#isHealthy(0);
    this.causedAt(Date.now());
    return this;
  }

  /** For a cause that takes effect later, such as at a tick. */
  causedAt(time) {
    this.#causedAt = time;
  }

  /**
   * Waits for the problem in `interrex check`, and then on the `members`. `seconds` is the time that core/features/problems/README.md
   * states. The list may have other problems only of the kinds in `beside`. Its message must come to match `says`.
   * The metric shows no private text, so it may have the name `inMetric` instead.
   */
  async named(kind, name, seconds, { beside = [], members, says = /./, inMetric = name } = {}) {
    const finder = (wanted) => (list) => list.find((it) => it.kind === kind && it.name === wanted);
    const find = finder(name);
    const isSaid = (list) => says.test(find(list)?.message ?? '');
    const list = await this.#until(
      () => this.#operator.check(),
      isSaid,
      seconds,
      `${kind} appears`,
    );
    this.#report(`${kind}, stated as ${seconds} s, was named`, this.#causedAt, 'its cause');
    assert.deepEqual(
      list.filter((problem) => problem !== find(list) && !beside.includes(problem.kind)),
      [],
    );
    await this.#onMembers(find, `${kind} appears`, members, finder(inMetric));
    return find(list);
  }

  /** Runs the command exactly as printed, without the application's variables, and resolves with its output. */
  async remedy({ remedy }, statuses = [0]) {
    this.#remediedAt = Date.now();
    const { status, output } = await this.#operator.run(remedy, {});
    assert.ok(statuses.includes(status), `status ${status}: ${remedy}\n${output}`);
    return output;
  }

  /** Waits until a verb of the command prints this. */
  async shows(verb, pattern) {
    const command = `interrex ${verb} --name ${this.#operator.name} --url "$REDIS_URL"`;
    const matches = ({ status, output }) => status === 0 && pattern.test(output);
    await this.#until(() => this.#operator.run(command), matches, 0, `${verb} shows ${pattern}`);
  }

  /** The id of the member with this label. */
  async idOf(label) {
    const command = `interrex members --json --name ${this.#operator.name} --url "$REDIS_URL"`;
    const { output } = await this.#operator.run(command);
    const members = output
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    return members.find((member) => member.label === label).id;
  }

  /** Waits until nothing reports any problem. */
  async cleared(seconds = 0) {
    await this.#isHealthy(seconds);
    this.#report('no problem was left', this.#remediedAt, 'the remedy');
  }

  async #isHealthy(seconds) {
    const isEmpty = (list) => list.length === 0;
    await this.#until(() => this.#operator.check(), isEmpty, seconds, 'there is no problem');
    await this.#onMembers(isEmpty, 'there is no problem');
  }

  async #onMembers(
    isWanted,
    what,
    members = this.#operator.service.serving,
    isInMetric = isWanted,
  ) {
    const operator = this.#operator;
    for (const member of members) {
      const problems = () => operator.problems(member);
      const metric = async () =>
        (await operator.metric(member)).filter(({ election }) => election === operator.name);
      await this.#until(problems, isWanted, 0, `${what} in problems() of ${member.name}`);
      await this.#until(metric, isInMetric, 0, `${what} in the metric of ${member.name}`);
    }
  }

  async #until(read, isWanted, seconds, what) {
    const timing = { limitMs: seconds * 1000 + LIMIT_MS, pauseMs: PAUSE_MS };
    let list;
    try {
      await until(async () => isWanted((list = await read())), what, timing);
    } catch (error) {
      assert.fail(`${error.message}\nThe last answer was ${JSON.stringify(list, null, 2)}`);
    }
    return list;
  }

  #report(what, since, event) {
    this.#t.diagnostic(`${what} ${Math.round((Date.now() - since) / 1000)} s after ${event}`);
  }
}

module.exports = { Incident };
