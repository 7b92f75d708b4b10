/** Makes `current()` of `interrex` describe leader work that this module starts itself. */
import { current, type Leadership } from 'interrex';

const ENTER = Symbol.for('interrex.enter');

interface Work {
  readonly leadership: Leadership;
  readonly signal: AbortSignal;
}

/** Calls `fn` with the object that `current()` returns inside it. */
export function enter<Details extends object, T>(
  leadership: Leadership,
  details: Details,
  fn: (work: Work & Details) => T,
): T {
  const work = Object.freeze({ leadership, signal: leadership.signal, ...details });
  const run = Reflect.get(current, ENTER) as (work: Work, fn: () => T) => T;
  return run(work, () => fn(work));
}
