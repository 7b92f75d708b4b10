'use strict';

const assert = require('node:assert/strict');

const ACCOUNTS = ['GET /routes/above', 'GET /routes/below', 'GET /routes/nested/tenant-0'];

const LOST_CLASS = /Routes\.filtered.*OutOfStock arrives without its class/;
const LOST_CONTEXT = /Routes\.context.*the caller's context/;
const REFUSED_CLASS = /Routes\.unlisted has run.*an instance of Account/;
const REFUSED_FILE = /Routes\.file.*returned a file or stream/;

async function assertWarnsOnce(site, route, warning) {
  const standby = await site.standby();
  await site.request(route, standby);
  await site.request(route, standby);
  assert.equal(Math.max(...site.serving.map((replica) => replica.lines(warning).length)), 1);
}

exports.clients = [(site, id) => site.request(ACCOUNTS[id % ACCOUNTS.length])];

exports.logged = [
  LOST_CLASS,
  REFUSED_CLASS,
  REFUSED_FILE,
  /the caller's context/,
  /ExceptionsHandler.*out of stock/,
  /TIMEOUT: the call "Routes\.slow/,
];

exports.running = {
  async 'the leader answers for every replica, without the excluded field'(site) {
    const servedBy = (await site.leader()).name;
    for (const replica of site.serving) {
      for (const order of ['above', 'below']) {
        const { body } = await site.request(`GET /routes/${order}`, replica);
        assert.deepEqual(JSON.parse(body), { servedBy });
      }
    }
  },

  async 'a result whose class is not listed is refused on every replica'(site) {
    for (const replica of site.serving) {
      assert.equal((await site.request('GET /routes/unlisted', replica)).status, 500);
      await replica.until(() => replica.lines(REFUSED_CLASS).length, 'it logs the cause');
    }
  },

  "the loss of an error's class is logged once": (site) =>
    assertWarnsOnce(site, 'GET /routes/filtered', LOST_CLASS),

  "the loss of the request's context is logged once": (site) =>
    assertWarnsOnce(site, 'GET /routes/context', LOST_CONTEXT),

  async 'a file is refused instead of being sent as JSON'(site) {
    const standby = await site.standby();
    assert.equal((await site.request('GET /routes/file', standby)).status, 500);
    await standby.until(() => standby.lines(REFUSED_FILE).length, 'it logs the cause');
  },

  async 'a call that times out answers 504'(site) {
    assert.equal((await site.request('GET /routes/slow', await site.standby())).status, 504);
  },
};

exports.afterwards = {
  'no response has an excluded field'({ load }) {
    assert.ok(load.answers.some(({ body }) => body.includes('"accounts":[{"servedBy"')));
    assert.deepEqual(
      load.answers.filter(({ body }) => body.includes('password')),
      [],
    );
  },
};
