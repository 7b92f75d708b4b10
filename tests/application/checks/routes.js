'use strict';

const assert = require('node:assert/strict');

const ACCOUNTS = ['GET /routes/above', 'GET /routes/below', 'GET /routes/nested/tenant-0'];

const REFUSED_CLASS = /Routes\.unlisted has run.*an instance of Account/;
const REFUSED_FILE = /Routes\.file.*returned a file or stream/;

exports.clients = [(site, id) => site.request(ACCOUNTS[id % ACCOUNTS.length])];

exports.logged = [REFUSED_CLASS, REFUSED_FILE, /TIMEOUT: the call "Routes\.slow/];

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
