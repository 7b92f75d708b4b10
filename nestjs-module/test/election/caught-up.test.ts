/** The caught-up signal in the service and in the health indicator. */
import assert from 'node:assert/strict';
import { LeaderElectionModule, LeaderElectionService } from '@interrex/nestjs';
import { LeaderHealthIndicator } from '@interrex/nestjs/terminus';
import { boot, closeAll, uniqueName } from '../support.js';

describe('catching up', () => {
  afterEach(closeAll);

  it('fails the health check only where that is asked for, and until there is a leader', async () => {
    const place = { name: uniqueName(), url: 'memory:' };
    const app = await boot({
      imports: [LeaderElectionModule.forRoot({ ...place, candidate: false })],
      providers: [LeaderHealthIndicator],
    });
    const service = app.get(LeaderElectionService);
    const status = async (options = {}) =>
      (await app.get(LeaderHealthIndicator).check('it', options)).it?.status;
    await service.election.start();
    assert.equal(service.isCaughtUp(), false);
    assert.equal(await status(), 'up');
    assert.equal(await status({ catchingUp: 'down' }), 'down');
    await assert.rejects(status({ catchingUp: 'no' }), /catchingUp is/);

    await boot({ imports: [LeaderElectionModule.forRoot(place)] });
    await service.whenCaughtUp();
    assert.equal(await status({ catchingUp: 'down' }), 'up');
  });
});
