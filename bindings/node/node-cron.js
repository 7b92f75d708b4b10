'use strict';
// A run coordinator for node-cron: every instance asks the job ledger for the same tick, and the leader gets it. The run
// counts as leader work from node-cron's question until its end.

const { configError } = require('./error.js');
const { SCHEDULER } = require('./once.js');
const { shown } = require('./values.js');

const AS_SCHEDULER = { [SCHEDULER]: { trustLeader: true } };

// By election: for each task name, its last tick and how many tasks have asked for that.
const asked = new WeakMap();

/** A leader opens the ledger before its first tick. By that, standbys tell it from one that keeps no ledger. */
function attend(election) {
  if (asked.has(election)) return;
  asked.set(election, new Map());
  const open = () => election.jobs().catch(() => {}); // a tick reports the same trouble
  election.on('elected', open);
  if (election.isLeader()) open();
}

/** A key is `name:time`. Two tasks of one name have the same keys, and both have to run. */
function slotOf(election, key) {
  const [, name, time] = /^(.+):(\d{4}-\d\d-\d\dT[\d:.]+Z)$/s.exec(key) ?? [];
  if (name === undefined) return null;
  const tick = Date.parse(time);
  const last = asked.get(election).get(name);
  const count = last?.tick === tick ? last.count + 1 : 1;
  asked.get(election).set(name, { tick, count });
  return { job: count === 1 ? name : `${name} #${count}`, tick };
}

// By leadership's signal: what ends its runs. A listener for each would make Node.js warn of a leak from the eleventh on.
const enders = new WeakMap();

function endersOf(signal) {
  if (!enders.has(signal)) {
    enders.set(signal, new Set());
    signal.addEventListener('abort', () => enders.get(signal).forEach((end) => end()));
  }
  return enders.get(signal);
}

function runCoordinator(election) {
  if (typeof election?.tryLead !== 'function')
    throw configError(`the election is ${shown(election)}: it must be an Election`);
  attend(election);
  const runs = new Set(); // {key, end}
  const begin = (key, { signal }) =>
    new Promise((resolve) => {
      const end = () => {
        runs.delete(run);
        endersOf(signal).delete(end);
        resolve();
      };
      const run = { key, end };
      runs.add(run);
      // A background task whose process died is never complete.
      endersOf(signal).add(end);
    });
  const coordinate = async (key, work) => {
    const slot = slotOf(election, key);
    if (slot === null) return election.tryLead(work);
    try {
      await election.runOnce(slot.job, slot.tick, (run) => work(run.leadership), AS_SCHEDULER);
    } catch (error) {
      if (error.code === 'UNSUPPORTED') return election.tryLead(work);
      // After stop() the others run the tick. Without any start(), nobody may.
      if (error.code !== 'STOPPED' || election.id === null) throw error;
    }
  };
  return {
    shouldRun(key) {
      return new Promise((resolve, reject) => {
        const work = (leadership) => {
          resolve(true);
          return begin(key, leadership);
        };
        coordinate(key, work).then(() => resolve(false), reject);
      });
    },
    onComplete(key) {
      [...runs].find((run) => run.key === key)?.end();
    },
  };
}

module.exports = { runCoordinator };
