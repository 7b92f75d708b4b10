/** Reads the options that are this module's own from strings, by the rules that `interrex` has for those of an election. */
import { InterrexError } from 'interrex';
import { asBoolean, shown } from 'interrex/internal';

export { asBoolean, asName, asNumber, asText, metaOf, shown } from 'interrex/internal';

/** A boolean option; undefined where it is absent. `what` names it in the error. */
export function booleanOf(what: string, value: unknown): boolean | undefined {
  const flag = asBoolean(value);
  if (flag === undefined || typeof flag === 'boolean') return flag;
  throw configError(`${what} is ${shown(flag)}: it must be true or false`);
}

export function configError(message: string): Error {
  return new InterrexError(message, 'CONFIG');
}

/** `where` names the decorator or the call in the error. */
export function refuseUnknown(options: object, known: string[], where: string, as = configError) {
  const unknown = Object.keys(options ?? {}).find((option) => !known.includes(option));
  if (unknown === undefined) return;
  throw as(`${where}: unknown option ${unknown} (the options are ${known.join(', ')})`);
}
