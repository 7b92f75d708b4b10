/** The log of a job that fails, beside that of plain `@Cron`. */
import assert from 'node:assert/strict';
import { inspect } from 'node:util';
import { Injectable } from '@nestjs/common';
import { LeaderCron } from '@interrex/nestjs/schedule';
import { Cron, ScheduleModule } from '@nestjs/schedule';
import { bootWith, closeAll, RecordingLogger, uniqueName, until } from '../support.js';

/** Prints an object as Nest's `ConsoleLogger` does. */
class InspectingLogger extends RecordingLogger {
  override error(message: unknown) {
    super.error(typeof message === 'string' ? message : inspect(message, { depth: 5 }));
  }
}

function fetchRates(): never {
  const refused = Object.assign(new Error('refused'), { code: 'ECONNREFUSED', port: 4711 });
  const cause = new AggregateError([refused, { status: 402, message: 'card declined' }]);
  throw new TypeError('fetch failed', { cause });
}

const FACTS = [
  'TypeError: fetch failed',
  'at fetchRates',
  'AggregateError',
  'Error: refused',
  "code: 'ECONNREFUSED'",
  'port: 4711',
  "status: 402, message: 'card declined'",
];

describe('each failed attempt of a job', () => {
  afterEach(closeAll);

  it('is logged once, with all that @Cron logs', async () => {
    let runs = 0;
    @Injectable()
    class Work {
      @Cron('* * * * * *')
      plain() {
        fetchRates();
      }

      @LeaderCron('* * * * * *', { name: 'rates', attempts: 2, retryDelay: 1 })
      async ours() {
        if (++runs <= 2) fetchRates();
      }
    }
    const logger = new InspectingLogger();
    await bootWith(
      { name: uniqueName() },
      { imports: [ScheduleModule.forRoot()], providers: [Work] },
      logger,
    );
    await until('its next tick runs', () => runs > 2);
    const plain = logger.lines.find((line) => line.includes('Work.plain'));
    const ours = logger.lines.filter((line) => line.includes('job "rates"'));
    assert.equal(ours.length, 2);
    assert.match(ours[0]!, /^error .* failed at tick \S+Z \(attempt 1\), to be repeated: /);
    for (const line of [plain!, ...ours])
      for (const fact of FACTS) assert.ok(line.includes(fact), `${fact} is not in ${line}`);
  });
});
