/** Runs tests/effects/feeds.json through `@FeedQueue`, with public API only. */
import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import { getQueueToken } from '@nestjs/bullmq';
import { Injectable } from '@nestjs/common';
import { Test } from '@nestjs/testing';
import {
  type FeedContext,
  FeedQueue,
  type FeedQueueOptions,
  getElectionToken,
  LeaderElectionModule,
  type LeaderElectionOptions,
  LeaderFeeds,
} from '@interrex/nestjs';
import { type ConnectionOptions, Queue } from 'bullmq';
import type { FeedSource } from 'interrex/bullmq';
import { RecordingLogger, startRedis } from '../support.js';

const rows: Record<string, unknown[]> = require('../../../tests/effects/feeds.json');
const { optionsWithoutRow, runSteps } = require('../../../tests/node/support/feed-steps.js');

interface Plan {
  settings: LeaderElectionOptions<string>;
  queue: Queue;
  options: FeedQueueOptions;
  source: FeedSource;
}

async function instance({ settings, queue, options, source }: Plan) {
  @Injectable()
  class Orders {
    @FeedQueue('work', options)
    read(context: FeedContext) {
      return source(context);
    }
  }
  const imports = [LeaderElectionModule.forRoot(settings)];
  if (options.election) imports.push(LeaderElectionModule.forFeature({ name: options.election }));
  const providers = [Orders, { provide: getQueueToken('work'), useValue: queue }];
  const app = await Test.createTestingModule({ imports, providers })
    .setLogger(new RecordingLogger())
    .compile();
  let closed: Promise<void> | undefined;
  return {
    // Nest has one logger per process, so a row reads its warnings from the election.
    election: app.get(getElectionToken(options.election)),
    feed: () => app.get(LeaderFeeds).get(options.name),
    start: () => app.init(),
    stop: () => (closed ??= app.close()),
  };
}

const open = (name: string, connection: ConnectionOptions) => new Queue(name, { connection });

describe("the effects of @FeedQueue's options", () => {
  let server: Awaited<ReturnType<typeof startRedis>>;
  const runs = new Map<string, Promise<void>>();
  // Mocha runs one test at a time, and the rows mostly wait.
  before(async () => {
    server = await startRedis();
    for (const [title, steps] of Object.entries(rows)) {
      const run: Promise<void> = runSteps(steps, server, { open, instance });
      runs.set(title, run);
      // Booting all at once would block the event loop, which also relays some rows' connections.
      await Promise.race([run.catch(() => {}), setTimeout(300)]);
    }
    await Promise.allSettled(runs.values());
  });
  after(() => server.stop());
  for (const title of Object.keys(rows)) it(title, () => runs.get(title));
});

describe("@FeedQueue's options", () => {
  it('each have a row in the table of effects', () => {
    // This compiles only if it names them all.
    const options: Record<keyof FeedQueueOptions, true> = {
      name: true,
      election: true,
      maxWaiting: true,
      candidate: true,
      takeover: true,
      requirePosition: true,
      restartDelay: true,
      maxRestartDelay: true,
      resignAfter: true,
      resetAfter: true,
      progressTimeout: true,
    };
    assert.deepEqual(optionsWithoutRow(Object.keys(options), rows), []);
  });
});
