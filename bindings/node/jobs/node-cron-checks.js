'use strict';
// Verifies the undocumented fields that node-cron-tasks.js uses, on two tasks that are never started. Without them, noOverlap
// would hold only within one process, and an abandoned run would block its task.

const { changedPackage } = require('../common/borrowed.js');

const RUNNER_METHODS = [
  'beforeRun',
  'onMatch',
  'onFinished',
  'onError',
  'runCoordinated',
  'execute',
];
const OPTIONS = {
  name: 'interrex-probe',
  timezone: 'UTC',
  noOverlap: true,
  maxExecutions: 1,
  distributed: true,
  runCoordinator: { shouldRun: () => false },
};

/** @param {any} task */
const ofAnyTask = ({ timeMatcher, emitter }) => ({
  timeMatcher: timeMatcher?.getNextMatch && timeMatcher.timezone === OPTIONS.timezone,
  emitter: emitter?.setMaxListeners,
});

/** @param {any} task */
const ofInlineTask = ({ runner }) => ({
  runner,
  'runner.noOverlap': runner?.noOverlap,
  'runner.maxExecutions': runner?.maxExecutions,
  'runner.runCoordinator': runner?.runCoordinator === OPTIONS.runCoordinator,
  ...Object.fromEntries(RUNNER_METHODS.map((it) => [`runner.${it}`, runner?.[it]])),
});

/** @param {any} task */
const ofBackgroundTask = (task) => ({
  options: task.options?.noOverlap,
  runCoordinator: task.runCoordinator === OPTIONS.runCoordinator,
  forkProcess: 'forkProcess' in task,
  // 4.6 has `executing` instead, and earlier versions keep no track of runs.
  inFlight: task.inFlight?.clear || 'executing' in task || !('killPending' in task),
  logger: task.logger,
});

/** @param {unknown} work @param {(task: any) => object} fieldsOf */
function checkTask(work, fieldsOf) {
  /** @type {any} */
  let cron, task;
  try {
    cron = require('node-cron');
    // A version without coordinators is another package's copy.
    if (cron.setRunCoordinator) task = cron.createTask('* * * * *', work, { ...OPTIONS });
  } catch {
    // It is not installed beside this package.
  }
  if (task?.name !== OPTIONS.name) return; // or it is a test's mock
  const fields = Object.entries({ ...ofAnyTask(task), ...fieldsOf(task) });
  cron.getTasks().delete(task.id); // destroy() leaves a background task there in early versions
  const [missing] = fields.find(([, isThere]) => !isThere) ?? [];
  if (missing) throw changedPackage('node-cron', `a task's ${missing}`);
  void task.destroy();
}

function checkNodeCron() {
  checkTask(() => {}, ofInlineTask);
  checkTask(process.execPath, ofBackgroundTask); // any absolute path will do
}

module.exports = { checkNodeCron };
