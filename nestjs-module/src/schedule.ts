/**
 * `@interrex/nestjs/schedule`: cron jobs of `@nestjs/schedule` whose ticks run once among all instances. Who needs no
 * cron needs no `@nestjs/schedule`, hence an entry of its own.
 *
 * A `LeaderCron` job has two more methods on its class, which nobody sees: one is called by its timer, and one when the
 * application is initialized. Every run goes through the decorated method, with all that stands on it.
 */
import { Logger } from '@nestjs/common';
import { Cron } from '@nestjs/schedule';
import { InterrexError, type JobRun } from 'interrex';
import { LOG_CONTEXT, ON_JOB_FOUND } from './constants.js';
import { LedgerJob } from './cron-job.js';
import { badArgument, jobOptionsOf, type LeaderCronOptions } from './cron-options.js';
import { CronProviders } from './cron-providers.js';
import { JobTable } from './cron-table.js';
import { type AsyncMethodDecorator, leaderOnly } from './decorators.js';
import { type Method, moduleOf, registryOf, whileGranted } from './leader-only.js';
import { asText } from './settings.js';

export type { LeaderCronOptions, LeaderScheduleOptions } from './cron-options.js';
export { LeaderScheduler } from './leader-scheduler.js';

type CronTime = Parameters<typeof Cron>[0];

/**
 * `@Cron` for several instances: each has the cron, and each tick runs once, on the leader. The method receives its
 * `JobRun`, and must return a promise.
 *
 * @param cronTime - as for `@Cron`
 * @param options - those of `@Cron`, `election`, `overlap`, `catchUp`, `retry` and `grace`
 */
export function LeaderCron(
  cronTime: CronTime,
  options: LeaderCronOptions<string> = {},
): AsyncMethodDecorator {
  return (target, key, descriptor) => {
    const where = `@LeaderCron on ${target.constructor.name}.${String(key)}`;
    const { election, ledger, cron } = jobOptionsOf(options, where);
    const method = descriptor?.value as unknown as Method;
    const argumentsOf = (run: JobRun) => (takesRun(target, key, method) ? [run] : []);
    leaderOnly('@LeaderCron', election === undefined ? {} : { election }, (instance, args, call) =>
      jobOf(instance).runCalled((run) => call(args.length > 0 ? args : argumentsOf(run))),
    )(target, key, descriptor);
    if (ledger.catchUp === true && (typeof cronTime !== 'string' || !cron.name)) {
      throw badArgument(
        `${where} has catchUp, and ${cron.name ? 'a date' : 'no name'}: ` +
          'catching up requires a cron expression, and a name under which the ticks are recorded',
      );
    }
    const loadedMs = Date.now();
    const jobs = new WeakMap<object, LedgerJob>();
    const context = {};
    const tickKey = `${String(key)} (tick)`;

    // Where a subclass has the method anew, with no cron on it, nothing may call it.
    const isMeant = (instance: object) => ownerOf(instance, key) === target;
    const providersOf = (instance: object) =>
      new CronProviders(moduleOf(instance)!, (it) => Reflect.get(Object(it), tickKey) === tick);

    function jobOf(instance: object): LedgerJob {
      const known = jobs.get(instance);
      if (known !== undefined) return known;
      const table = JobTable.of(registryOf(instance, where).named(election, where));
      const copies = isMeant(instance) ? providersOf(instance).copiesOf(instance) : [];
      const isScheduled = copies.length > 0;
      const runner = (copies[0] ?? instance) as Record<typeof key, Method>;
      const wanted = `${instance.constructor.name}.${String(key)}`;
      const name = cron.name || (isScheduled ? table.freeName(wanted) : wanted);
      const call = (run: JobRun) => whileGranted(method, () => runner[key]!(...argumentsOf(run)));
      const job = new LedgerJob(table, name, call, ledger, loadedMs);
      if (isScheduled && table.entries.get(name)?.settings) {
        throw badArgument(`${where}: LeaderScheduler already has a job named '${name}'`);
      }
      if (isScheduled) table.entries.set(name, { job });
      if (copies.length > 1) {
        new Logger(LOG_CONTEXT).warn(
          `${where}: the class is provided ${copies.length} times, and only its first instance runs the job. ` +
            'Provide it in one module, or make a subclass for each job.',
        );
      }
      for (const it of [instance, ...copies]) jobs.set(it, job);
      return job;
    }

    /** There are none where the application has removed them or switched them off, or is not that far yet. */
    function findTimers(instance: object): void {
      const job = jobOf(instance);
      const providers = providersOf(instance);
      if (ledger.catchUp === true && providers.registries.length === 0) {
        throw new InterrexError(
          `${where} has no cron job: import ScheduleModule.forRoot()`,
          'CONFIG',
        );
      }
      const copies = providers.copiesOf(instance);
      for (const timer of providers.timersOf(copies, cron.name, context)) job.addTimer(timer);
    }

    async function tick(this: object) {
      if (!isMeant(this)) return;
      const job = jobOf(this);
      if (!job.hasTimer) findTimers(this);
      // Before version 4, @nestjs/schedule does not pass the context on.
      if (job.hasTimer) await job.fire();
      else if (ledger.catchUp !== true) await job.runNow();
    }

    function found(this: object) {
      if (!isMeant(this)) return;
      const job = jobOf(this);
      const start = async () => {
        findTimers(this);
        await job.announce();
      };
      registryOf(this, where).whenBooted(() => {
        void job.logged(start());
        // Nest has set the timeout that starts the job, so this one comes after it.
        if (!cron.initialDelay) return;
        setTimeout(() => void job.logged(job.announce()), cron.initialDelay).unref();
      });
    }

    hide(target, tickKey, tick, Cron(asText(cronTime), Object.assign({ context }, cron)));
    hide(target, `${String(key)} (init)`, found, () =>
      Reflect.defineMetadata(ON_JOB_FOUND, { name: election }, found),
    );
  };
}

/** False for a first parameter that is meant for other callers, such as `force = false` or `day?: Date`. */
function takesRun(target: object, key: string | symbol, method: Method): boolean {
  const [type] = (Reflect.getOwnMetadata('design:paramtypes', target, key) ?? []) as unknown[];
  const hasDefault = /^[^(]*\(\s*[\w$]+\s*=/.test(String(method));
  return !hasDefault && ![Boolean, Number, String, Date, Array].some((it) => it === type);
}

/** Which prototype of an instance has a method of this name. */
function ownerOf(instance: object, key: string | symbol): object | undefined {
  let prototype = Object.getPrototypeOf(instance) as object | null;
  while (prototype !== null && !Object.hasOwn(prototype, key)) {
    prototype = Object.getPrototypeOf(prototype) as object | null;
  }
  return prototype ?? undefined;
}

/** Puts a method beside the decorated one, where Nest's scanners find it. */
function hide(
  target: object,
  name: string,
  method: Method,
  decorator: (target: object, key: string, descriptor: PropertyDescriptor) => void,
): void {
  const descriptor = { value: method, configurable: true, writable: true };
  decorator(target, name, descriptor);
  Object.defineProperty(target, name, descriptor);
}
