// Records what a replica does, for the test to count. The writes are synchronous, so SIGKILL loses none.
import { randomUUID } from 'node:crypto';
import { appendFileSync } from 'node:fs';
import { current, type JobRun } from 'interrex';

export const replica = process.env.REPLICA!;

export function record(event: string, details: object = {}) {
  appendFileSync(
    process.env.JOURNAL!,
    `${JSON.stringify({ event, replica, time: Date.now(), ...details })}\n`,
  );
}

/** Records the beginning and the end of work. The test fails if it throws, or outlives its leadership or lock. */
export async function tracked(kind: string, key: string | number, work: () => Promise<unknown>) {
  const id = randomUUID();
  const run: Partial<JobRun> = current() ?? {};
  record('begin', { id, kind, key, term: run.leadership?.term, attempt: run.attempt });
  try {
    await work();
    record('end', { id, outcome: run.signal?.aborted ? 'aborted' : 'done' });
  } catch (error) {
    record('end', { id, outcome: String(error) });
    throw error;
  }
}
