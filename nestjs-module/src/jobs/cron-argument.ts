/** Decides whether a `@LeaderCron` method wants its run as an argument. A parameter that may be a flag never gets it. */

const OTHER_TYPES: unknown[] = [Boolean, Number, String, Date, Array];
const RUN_NAME = /^(_*((job|cron)?(run|ctx|context)|job)|_)$/i;
const RUN_FIELD = '(signal|leadership|tick|attempt|lastSuccess)\\b';
const COMMENT = /\/\*[^]*?\*\/|(?<=\s)\/\/.*/g;

/**
 * Call it while the method is being decorated. Compilers assign the decorators' result to the prototype only after the last
 * one has run, so the prototype still has the method as it was written, whatever has wrapped it since.
 */
export function wantsRun(target: object, key: string | symbol): boolean | 'unclear' {
  const [type] = (Reflect.getOwnMetadata('design:paramtypes', target, key) ?? []) as unknown[];
  if (OTHER_TYPES.includes(type)) return false;
  const { method, name, rest } = firstParameter(target, key);
  if (name === '') {
    if (rest.startsWith('{')) return true;
    const hasParameters = type !== undefined || Object(method).length > 0 || rest.startsWith('.');
    return hasParameters ? 'unclear' : false;
  }
  if (rest.startsWith('=')) return false;
  // For targets before ES2017, TypeScript moves a pattern into a generator that gets `arguments`.
  const hasMovedPattern = /\barguments, void 0, function\* \(\{/.test(rest);
  // The type does not help: TypeScript records Object for JobRun, but also for `any` and `boolean | null`.
  return readsRun(target, key, new Set()) || hasMovedPattern || RUN_NAME.test(name) || 'unclear';
}

/** An own or inherited method. It calls no getter, because `target` is a prototype. */
function methodOf(target: object | null, key: string | symbol): unknown {
  if (target === null) return undefined;
  const own = Object.getOwnPropertyDescriptor(target, key);
  return own ? own.value : methodOf(Reflect.getPrototypeOf(target), key);
}

/** `name` is empty for a pattern. `rest` is the method's source after the name. */
function firstParameter(target: object, key: string | symbol) {
  const method = methodOf(target, key);
  const source = typeof method === 'function' ? String(method).replace(COMMENT, '') : '';
  const [, name = '', rest = ''] = /^[^(]*\(\s*([\w$]*)\s*([^]*)/.exec(source) ?? [];
  return { method, name, rest };
}

/** Whether a field of the run is read from the first parameter, here or in a method of the class that it is passed to. */
function readsRun(target: object, key: string | symbol, visited: Set<string | symbol>): boolean {
  if (visited.has(key)) return false;
  visited.add(key);
  const { name, rest } = firstParameter(target, key);
  const has = (pattern: string) => new RegExp(pattern).test(rest);
  if (name === '') return has(`^\\{[^}]*\\b${RUN_FIELD}`);
  const it = `(?<![\\w$.])${name.replaceAll('$', '\\$')}(?![\\w$])`;
  if (has(`${it}\\??\\.${RUN_FIELD}|\\b${RUN_FIELD}[^{}]*\\}\\s*=\\s*${it}`)) return true;
  const calls = rest.matchAll(new RegExp(`\\bthis\\.([\\w$]+)\\(\\s*${it}\\s*[,)]`, 'g'));
  return [...calls].some(([, callee = '']) => readsRun(target, callee, visited));
}
