'use strict';
// A run coordinator for node-cron: every instance asks the job ledger for the same tick, and the leader gets it. The run
// counts as leader work from node-cron's question until its end.

const { openFrames, reserveFrame } = require('./supervision/current.js');
const { configError, tell } = require('./common/error.js');
const { failure, isInterruption } = require('./supervision/interruption.js');
const { Tasks } = require('./jobs/node-cron-tasks.js');
const { checkNodeCron } = require('./jobs/node-cron-checks.js');
const { JOBS, SCHEDULER, failedAt } = require('./jobs/once.js');
const { shown } = require('./common/values.js');
const { WORK } = require('./supervision/work.js');

const AS_SCHEDULER = { [SCHEDULER]: { trustLeader: true } };

// By election: for each task name, its last tick and how many tasks have asked for that.
const asked = new WeakMap();
const tasksOf = new WeakMap();

/** A leader opens the ledger before its first tick. By that, standbys tell it from one that keeps no ledger. */
function attend(election) {
  if (asked.has(election)) return;
  checkNodeCron();
  asked.set(election, new Map());
  tasksOf.set(election, new Tasks(election));
  const open = () => election.jobs().catch(() => {}); // a tick reports the same trouble
  election.on('elected', open);
  if (election.id !== null && election.isLeader()) open(); // Nest warns of isLeader() before the start
}

/** A key is `name:time`. Two tasks of one name have the same keys, and both have to run. */
function slotOf(election, key) {
  const [, name, time] = /^(.+):(\d{4}-\d\d-\d\dT[\d:.]+Z)$/s.exec(key) ?? [];
  if (name === undefined) return null;
  const tick = Date.parse(time);
  const task = tasksOf.get(election).find(name);
  if (task?.admit(tick) === false) return { isAsked: true };
  const last = asked.get(election).get(name);
  const count = last?.tick === tick ? last.count + 1 : 1;
  asked.get(election).set(name, { tick, count });
  if (count > 1) return { job: `${name} #${count}`, tick };
  return { job: name, tick, task };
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

// For a run that ended without an error of its own, as when its task was stopped.
const UNEXPLAINED = Object.assign(new Error('the task was stopped, or its process died'), {
  code: 'STOPPED',
});

/** node-cron's own log of a task's error names neither the task nor the tick. */
function reportFailure(election, { job, tick }, error) {
  if (error === UNEXPLAINED) return;
  queueMicrotask(() => tell(election, 'warning', failure(failedAt(job, tick), error, 'STATE')));
}

function runCoordinator(election, options) {
  if (typeof election?.tryLead !== 'function')
    throw configError(`the election is ${shown(election)}: it must be an Election`);
  const names = Object.keys(options ?? {}).join(', ');
  if (names)
    throw configError(
      `runCoordinator() takes no options, but got ${names}: to give a job options, use every() or runOnce()`,
    );
  election[JOBS].checkLedger();
  attend(election);
  const runs = new Set(); // {key, end}
  // node-cron drops such a tick without asking. The ledger skips it too, since the job is running here.
  const recordDropped = ({ job, task }, tick) => {
    const fail = () => Promise.reject(new Error('node-cron has dropped the tick'));
    election.runOnce(job, tick, fail, task.options(tick)).catch(() => {});
  };
  const begin = (key, slot, { signal }, frame) =>
    new Promise((resolve, reject) => {
      const end = (hasFailed, error) => {
        runs.delete(run);
        endersOf(signal).delete(end);
        unwatch?.();
        // An abandoned function may still be running, and its writes are refused by this frame.
        if (frame && !frame.run?.isAbandoned) frame.isOpen = false;
        if (hasFailed) reject(error ?? UNEXPLAINED);
        else resolve();
      };
      const run = { key, end };
      const unwatch = slot?.task?.watch(slot.tick, end, (tick) => recordDropped(slot, tick));
      runs.add(run);
      if (slot?.task?.isInline === false)
        openFrames()[0]?.run?.abandoned.then(() => {
          if (!runs.has(run)) return;
          end(true);
          slot.task.replaceProcess();
        });
      // An unwatched background task whose process died is never complete. A watched run keeps its lock to its end.
      if (!unwatch) endersOf(signal).add(end);
    });
  const coordinate = async (slot, work) => {
    if (slot === null) return election.tryLead(work);
    if (slot.isAsked) return;
    if (slot.task?.joining) await slot.task.joining;
    const options = slot.task?.options(slot.tick) ?? AS_SCHEDULER;
    let hasStarted = false;
    const start = (run) => ((hasStarted = true), work(run.leadership));
    try {
      await election.runOnce(slot.job, slot.tick, start, options);
    } catch (error) {
      if (hasStarted) return reportFailure(election, slot, error);
      // After stop() the others run the tick. Without any start(), nobody may.
      if (error.code !== 'STOPPED' || election.id === null) throw error;
    }
  };
  const coordinator = {
    shouldRun(key) {
      return new Promise((resolve, reject) => {
        const slot = slotOf(election, key);
        const fillFrame = slot?.task?.isInline === false ? undefined : reserveFrame();
        let ranUnder;
        const work = (leadership) => {
          ranUnder = leadership;
          resolve(true);
          return begin(key, slot, leadership, fillFrame?.());
        };
        // The ledger has refused the tick, or a run without a ledger has failed.
        const fail = (error) => {
          reject(error);
          if (!ranUnder || !isInterruption(error, ranUnder))
            election[WORK]?.onError?.(error, 'job', slot?.job ?? key);
        };
        coordinate(slot, work).then(() => resolve(false), fail);
      });
    },
    onComplete(key) {
      [...runs].find((run) => run.key === key)?.end();
    },
  };
  tasksOf.get(election).coordinators.add(coordinator);
  return coordinator;
}

module.exports = { runCoordinator };
