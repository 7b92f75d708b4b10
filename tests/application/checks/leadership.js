'use strict';

const assert = require('node:assert/strict');
const { until } = require('../support/instance.js');
const { duplicates } = require('../support/journal.js');

const ORDERS = ['above', 'below'];

const handled = (site, event, order) =>
  site.journal.events(event).filter((entry) => entry.order === order);

exports.recurring = ['sweep-above', 'sweep-below', 'poll-above', 'poll-below'];

exports.logged = [/NOT_LEADER: LeadershipController\.only/];

exports.running = {
  async "a standby answers 503 on the leader's routes"(site) {
    for (const route of ['GET /leadership/guarded', 'GET /leadership/only']) {
      assert.equal((await site.request(route, await site.leader())).status, 200, route);
      assert.equal((await site.request(route, await site.standby())).status, 503, route);
    }
  },

  async 'a message in a second election reaches the other replicas'(site) {
    const [sender, ...others] = site.serving;
    assert.equal((await site.request('POST /leadership/announce', sender)).status, 201);
    for (const order of ORDERS) {
      const receivers = () => handled(site, 'message', order).map(({ replica }) => replica);
      await until(() => receivers().length >= others.length, 'the message arrives');
      assert.deepEqual(receivers().sort(), others.map(({ name }) => name).sort());
    }
  },
};

exports.afterwards = {
  'a leader stays until it is stopped, and each handler runs once per term'(site) {
    for (const order of ORDERS) {
      const elected = handled(site, 'elected', order);
      assert.ok(elected.length >= 2);
      assert.deepEqual(duplicates(elected.map(({ replica }) => replica)), []);
      assert.deepEqual(
        handled(site, 'defeated', order).map(({ term, reason }) => [term, reason]),
        elected
          .filter(({ replica }) => replica !== site.killed)
          .map(({ term }) => [term, 'stopped']),
      );
    }
  },

  '@LeaderOnly and @LeaderPoll methods run on the leader alone'({ journal }) {
    const leaders = new Map(journal.events('elected').map(({ term, replica }) => [term, replica]));
    for (const kind of exports.recurring) {
      assert.deepEqual(
        journal.runs(kind).filter(({ term, replica }) => leaders.get(term) !== replica),
        [],
      );
    }
  },
};
