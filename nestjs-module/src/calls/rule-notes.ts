/**
 * What an envelope says about an instance whose class is not declared. This release sends only those without rules. 0.9 sends
 * any, and describes the effect that its rules had there, which a receiver must never ignore.
 */
import { type Fields, hidesFields } from './hidden-fields.js';
import { rulesOf, transformingClasses } from './transformer.js';

export interface Rules {
  readonly excluded: string[];
  readonly exposed: string[];
  readonly changed: Fields;
  readonly hidden?: Fields;
  readonly absent?: string[];
  readonly isClosed?: true;
  /** Of the class. 0.9 sends it only with `changed`. */
  readonly name?: string;
  /** The class has no rules at all. 0.9 only knows that none has had an effect. */
  readonly isUndecorated?: true;
  /** The fields that the class's `toJSON` has given other names. */
  readonly renamed?: string[] | undefined;
}

export const NO_RULES: Rules = {
  excluded: [],
  exposed: [],
  changed: {},
  hidden: {},
  isUndecorated: true,
};

export const hides = ({ excluded, changed, hidden, absent, isClosed }: Rules) =>
  excluded.length + Object.keys({ ...changed, ...hidden }).length > 0 ||
  Boolean(absent ?? isClosed);

/**
 * Whether a result's object may have lost rules. 0.9 does not notice a `@Transform` that changes nothing on the leader, so the
 * object may be of any class that has only such rules. That is assumed if the method lists the class, or if it would hide a field.
 *
 * @param unused - the prototypes that the caller lists, and of which the answer has no instance
 */
export function needsClass(object: Fields, rules: Rules, unused: object[]): boolean {
  if (rules.isUndecorated) return false;
  if (hides(rules) || rules.exposed.length > 0) return true;
  const mayBeOf = (prototype: object) => {
    const own = rulesOf(prototype);
    const isNoticed = own.some(({ kind }) => kind === 'exclude' || kind === 'expose');
    const transforms = own.filter(({ kind }) => kind === 'transform');
    return !isNoticed && transforms.some((it) => Object.hasOwn(object, it.propertyName!));
  };
  const wouldHide = (prototype: object) =>
    hidesFields(Object.setPrototypeOf({ ...object }, prototype));
  return unused.some(mayBeOf) || transformingClasses().filter(mayBeOf).some(wouldHide);
}
