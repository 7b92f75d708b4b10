/** `@ForEachKey`: leaves its options for the explorer, which hands the method to the group's `runKeys`. */
import type { Logger } from '@nestjs/common';
import { InterrexError, type Key, type Leadership, type Partitions } from 'interrex';
import { loggedError, logTextOf, ofGroup, type Problem, outcomeOf } from 'interrex/internal';
import { FOR_EACH_KEY } from '../common/constants.js';
import { type InstanceMethodDecorator, methodOf, refuseGenerator } from '../common/decorators.js';
import type { Partition } from '../partitions/group.js';
import type { Method } from '../common/instance-state.js';
import { setMethodMetadata } from '../common/metadata.js';
import { refuseUnknown, shown } from '../common/settings.js';
import {
  OWNER_OPTIONS,
  policyOf,
  type Supervision,
  supervisionOf,
  type WhileOwnerOptions,
} from '../supervision/supervision.js';

/** Times are in milliseconds. */
export interface ForEachKeyOptions extends WhileOwnerOptions {
  /** The name of a method of the same class that lists all keys: an array or Set of strings or integers. */
  keys: string;
  /** The time between listings. Default 10,000. */
  refresh?: number | string | undefined;
  /** How many runs may be starting at once on one instance. Default: no limit. */
  concurrency?: number | string | undefined;
  /** A run that has not called `leadership.progress()` counts as started after this long. Default 5,000. */
  startLimit?: number | string | undefined;
}

export interface KeyMethod {
  readonly name: string;
  readonly keys: string;
  readonly pacing: Pick<ForEachKeyOptions, 'refresh' | 'concurrency' | 'startLimit'>;
  readonly supervision: Supervision;
}

const OPTIONS = ['keys', 'refresh', 'concurrency', 'startLimit', ...OWNER_OPTIONS];

/**
 * Runs the method for each listed key, on the instance that owns the key's partition. It calls `leadership.progress()` once
 * it has started, and returns when `leadership.draining` aborts. If it throws, that key alone is restarted.
 *
 * @param name - the group's name, as in `forPartitions`
 */
export function ForEachKey(
  name: string,
  options: ForEachKeyOptions,
): InstanceMethodDecorator<(key: never, leadership: Leadership) => PromiseLike<unknown>> {
  return (target: object, key: string | symbol, descriptor?: PropertyDescriptor) => {
    const method = methodOf('@ForEachKey', target, key, descriptor);
    refuseGenerator('@ForEachKey', key, method);
    const where = `@ForEachKey on ${target.constructor.name}.${String(key)}`;
    if (typeof name !== 'string' || typeof options?.keys !== 'string') {
      const usage =
        "it takes the name of a group, and { keys: 'the name of the method that lists them' }";
      throw new InterrexError(`${where}: ${usage}`, 'CONFIG');
    }
    refuseUnknown(options, OPTIONS, where);
    const { keys, refresh, concurrency, startLimit, ...rest } = options;
    const supervision = supervisionOf({ ...rest, resignAfter: Infinity }, where);
    const pacing = { refresh, concurrency, startLimit };
    const found: KeyMethod = { name, keys, pacing, supervision };
    setMethodMetadata(FOR_EACH_KEY, found, target, key, method);
  };
}

/** A failing key is only logged: it says nothing about the health of this instance. */
export function superviseKeys(
  group: Partitions<Partition>,
  { instance, call, where }: { instance: object; call: Method; where: string },
  { keys, pacing, supervision }: KeyMethod,
  logger: Logger,
): void {
  const list: unknown = Reflect.get(instance, keys);
  if (typeof list !== 'function')
    throw new InterrexError(
      `${where}: keys is ${shown(keys)}, but the class has no such method`,
      'CONFIG',
    );
  const name = (key: Key) => `${where} (key ${typeof key === 'string' ? shown(key) : key})`;
  const handler = {
    name,
    call,
    report: (key: Key, problem: Problem) =>
      logger.error(loggedError(`${name(key)} failed${outcomeOf(problem)}`, problem.error)),
    warn: (_: Key, warning: Error) => logger.warn(logTextOf(warning)),
    reportListing: (error: Error) => logger.error(`${where}: ${logTextOf(error)}`),
  };
  const options = { ...pacing, keys: () => (list as Method).call(instance) };
  try {
    ofGroup(group).superviseKeys(options, policyOf(supervision), handler);
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    throw new InterrexError(`${where}: ${error.message}`, 'CONFIG');
  }
}
