'use strict';
// etcd with users, by TLS. What every medium does is tested with the others.

const path = require('node:path');
const { after, before, describe, it } = require('node:test');
const { acquainted, freshName, leading, started } = require('../support/elections.js');
const { startEtcd } = require('../support/etcd.js');

describe('etcd with users, by TLS', () => {
  let server;
  before(async () => {
    server = await startEtcd({ tls: true });
    await server.say('user', 'add', 'root:secret');
    await server.say('auth', 'enable');
  });
  after(() => server.stop());

  it('takes the login from the URL, or from a function', async (t) => {
    const options = { name: freshName(), tls: { ca: path.join(server.directory, 'ca.pem') } };
    const place = `localhost:${server.tlsPort}`;
    const credentials = async () => ({ username: 'root', password: 'secret' });
    await acquainted(
      await leading(t, { ...options, url: `etcds://root:secret@${place}` }),
      await started(t, { ...options, url: `etcds://${place}`, credentials }),
    );
  });
});
