/** A URL that stands where the options belong is refused without being shown. */
import assert from 'node:assert/strict';
import { LeaderElectionModule } from '@interrex/nestjs';
import { Test } from '@nestjs/testing';

describe('a URL in the place of the options', () => {
  const url = 'redis://app:hunter2@127.0.0.1:1' as never;

  it('is not shown by forRoot', () => {
    assert.throws(() => LeaderElectionModule.forRoot(url), /the options are a string; it takes/);
  });

  it('is not shown by forRootAsync', async () => {
    const imports = [LeaderElectionModule.forRootAsync({ useFactory: () => url })];
    await assert.rejects(
      Test.createTestingModule({ imports }).compile(),
      /the factory's result is a string: it must/,
    );
  });
});
