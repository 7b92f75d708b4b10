'use strict';
// Sends a signal to the application of next.sh during a job, and then during a request too: drains.js SERVER.

const assert = require('node:assert/strict');
const { fork } = require('node:child_process');
const { on, once } = require('node:events');
const http = require('node:http');
const { json } = require('node:stream/consumers');
const { it } = require('node:test');
const { Election } = require('../../..');
const { until } = require('../../node/support/elections.js');
const { freePort, startRedis } = require('../../node/support/redis.js');

for (const [signal, hasRequest] of [
  ['SIGTERM', false],
  ['SIGTERM', true],
  ['SIGINT', true],
]) {
  it(
    `${signal}: ${hasRequest ? 'a job and a request' : 'a job'}`,
    { timeout: 120_000 },
    async (t) => {
      const redis = await startRedis();
      const port = await freePort();
      const env = { ...process.env, REDIS_URL: redis.url, HOSTNAME: '127.0.0.1', PORT: port };
      const server = fork(process.argv[2], { env });
      const exit = once(server, 'exit');
      const messages = on(server, 'message', { close: ['exit'] });
      const standby = new Election({
        name: 'billing',
        url: redis.url,
        profile: 'steady',
        links: 'off',
      });
      t.after(async () => {
        server.kill('SIGKILL');
        await standby.stop();
        await redis.stop();
      });
      async function says(expected) {
        const { value: [message] = ['it has exited'] } = await messages.next();
        if (typeof message === 'string') assert.equal(message, expected);
        else await says(expected); // Next.js sends objects
      }

      await says('the job runs');
      await standby.start();
      let request;
      if (hasRequest) {
        request = http.request(`http://127.0.0.1:${port}/export`, { method: 'POST', agent: false });
        request.write('exported');
        await says('the request runs');
      }
      server.kill(signal);
      await until(() => standby.members().some((it) => !it.candidate), 'the job drains');
      server.send('finish');
      if (request) {
        const [response] = await once(request.end(), 'response');
        assert.deepEqual(await json(response), { value: 'exported' });
      }
      assert.deepEqual(await exit, [143, null]);
      await standby.whenLeader();
      const [report] = await standby.jobs();
      assert.equal(report.outcome, 'done');
    },
  );
}
