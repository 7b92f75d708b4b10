/**
 * Makes the calls of an application that is shutting down. Nest closes its HTTP server after the
 * elections have stopped, so a request that is still being served calls through a hidden observer.
 */
import { Election, type ElectionOptions, InterrexError, type Json } from 'interrex';

const START_TIMEOUT_MS = 5000;
/** Options that describe a member, which a hidden observer is not. */
const OF_A_MEMBER = [
  'candidate',
  'ephemeral',
  'priority',
  'preempt',
  'meta',
  'partitions',
  'weight',
];

export class LateCaller {
  private observer: Election | undefined;
  private calls = 0;

  constructor(private readonly options: ElectionOptions<Json, string>) {}

  async call<T>(ask: (election: Election) => Promise<T>): Promise<T> {
    const observer = (this.observer ??= this.open());
    this.calls++;
    try {
      const isStarted = await observer.start().then(
        () => true,
        () => false,
      );
      if (!isStarted || !observer.members().some(({ candidate }) => candidate))
        throw new InterrexError(
          'cannot make a call: this instance is shutting down, and finds no other',
          'STOPPED',
        );
      return await ask(observer);
    } finally {
      if (--this.calls === 0) {
        this.observer = undefined;
        void observer.stop();
      }
    }
  }

  private open(): Election {
    const kept = Object.entries(this.options).filter(([key]) => !OF_A_MEMBER.includes(key));
    const options = { ...Object.fromEntries(kept), hidden: true, startTimeout: START_TIMEOUT_MS };
    const ignore = () => {}; // the member itself has reported these
    return new Election(options as ElectionOptions<Json, string>)
      .on('warning', ignore)
      .on('error', ignore);
  }
}
