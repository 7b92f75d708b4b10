/** What the demo adds to a producer: it notes when the process leads, and pauses it on request. An application needs none of this. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Inject, Injectable } from '@nestjs/common';
import { type FeedContext, type FeedItem, LeaderFeeds } from '@interrex/nestjs';
import { Belief } from './belief.js';
import { report, surroundings } from './names.js';

const REPORT_EVERY_MS = 200;

@Injectable()
export class Probe {
  private isStopRequested = false;

  constructor(
    @Inject(Belief) private readonly belief: Belief,
    @Inject(LeaderFeeds) private readonly feeds: LeaderFeeds,
  ) {
    // The demo writes a line to request a pause, and the input ends when the demo does.
    process.stdin.on('data', () => (this.isStopRequested = true)).on('end', () => process.exit(1));
  }

  /** Every instance learns the feed's position, whose second part counts the stream's entries. */
  onApplicationBootstrap(): void {
    const feed = this.feeds.get<string>(surroundings().feed);
    setInterval(() => {
      report({ kind: 'seen', seen: Number(feed.status().position?.split('/')[1] ?? 0) });
    }, REPORT_EVERY_MS).unref();
  }

  /** Passes the events on unchanged. */
  async *watch(
    events: AsyncIterable<FeedItem<string>>,
    { after, signal, leadership }: FeedContext<string>,
  ) {
    this.belief.elected(leadership);
    for await (const event of events) {
      this.belief.sample();
      if (this.isStopRequested && event.jobs.length > 0) await this.stop(after, signal);
      yield event;
      after = event.position;
    }
  }

  /** With no write in flight, the resumed process sends its add before its event loop can tell it of its defeat. */
  private async stop(lastYielded: string | undefined, signal: AbortSignal): Promise<void> {
    const feed = this.feeds.get(surroundings().feed);
    while (feed.status().position !== lastYielded) await sleep(1, null, { signal });
    this.isStopRequested = false;
    report({ kind: 'stops' });
    process.kill(process.pid, 'SIGSTOP');
  }
}
