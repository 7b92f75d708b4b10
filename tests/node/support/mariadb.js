'use strict';
// A real MariaDB server in a directory of its own, on a socket there. A client on Windows reaches it on a free port.

const { execFile, spawn } = require('node:child_process');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { promisify } = require('node:util');
const mysql = require('mysql2/promise');
const { until } = require('./elections.js');
const { freePort } = require('./redis.js');

const IS_WINDOWS = process.platform === 'win32';
const isRoot = IS_WINDOWS ? os.userInfo().username === 'root' : process.getuid() === 0;
const user = isRoot ? ['--user=root'] : [];

async function startMariadb() {
  const directory = fs.mkdtempSync(
    path.join(process.env.INTERREX_TEST_DATA ?? os.tmpdir(), 'interrex-mariadb-'),
  );
  const data = `--datadir=${path.join(directory, 'data')}`;
  const own = ['--no-defaults', data, ...user];
  const login = '--auth-root-authentication-method=normal';
  await promisify(execFile)('mariadb-install-db', [...own, login, '--skip-test-db']);
  const socketPath = path.join(directory, 'socket');
  const port = IS_WINDOWS && (await freePort());
  const network = port ? [`--port=${port}`, '--bind-address=127.0.0.1'] : ['--skip-networking'];
  const server = spawn('mariadbd', [...own, `--socket=${socketPath}`, ...network], {
    stdio: 'ignore',
  });
  const gone = new Promise((resolve) => server.once('exit', resolve));
  const root = { ...(port ? { host: '127.0.0.1', port } : { socketPath }), user: 'root' };
  const ask = async () => {
    const client = await mysql.createConnection(root);
    await client.query('CREATE DATABASE IF NOT EXISTS app');
    await client.end();
    return true;
  };
  await until(() => ask().catch(() => false), 'MariaDB answers');
  return {
    connection: { ...root, database: 'app' },
    async stop() {
      server.kill('SIGKILL');
      await gone;
      fs.rmSync(directory, { recursive: true, force: true });
    },
  };
}

module.exports = { startMariadb };
