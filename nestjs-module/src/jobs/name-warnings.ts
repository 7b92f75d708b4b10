/** Explains why a job's default name may not identify it. Only a warning, because earlier releases accept these names. */

const MINIFIED_LENGTH_MAX = 2;

/** @param wanted - `Class.method` @param given - the same, or with a number if another job has that name */
export function defaultNameWarning(instance: object, wanted: string, given: string) {
  if (instance.constructor.name.length <= MINIFIED_LENGTH_MAX) {
    return (
      `the class's name looks minified, so the job '${given}' can have another name in the next build, and then loses ` +
      'its record and its pause. Set the option name, or keep class names in the build.'
    );
  }
  if (given === wanted) return undefined;
  return (
    `another provider already has the job '${wanted}', so this one also runs every tick, as '${given}'. ` +
    'Provide the class in one module, or if both are meant to run, give each a class or subclass of its own name.'
  );
}
