'use strict';
// The tests use SIGUSR2 to tell a child to take its next step. Windows has no such signal, so there a child that loads this
// file gets the event when its parent connects to a named pipe. Like a signal handler, the pipe keeps no process alive.

const net = require('node:net');

const IS_EMULATED = process.platform === 'win32';
const pipeOf = (pid) => `\\\\.\\pipe\\interrex-test-${pid}`;

process.on('newListener', function listen(event) {
  if (!IS_EMULATED || event !== 'SIGUSR2') return;
  process.off('newListener', listen);
  const server = net.createServer((socket) => {
    socket.destroy();
    process.emit('SIGUSR2');
  });
  server.listen(pipeOf(process.pid)).unref();
});

/** The options of a Node.js that is to receive the signal. */
const RECEIVER_OPTIONS = IS_EMULATED ? ['--require', __filename] : [];

/** `child.kill(signal)`, with SIGUSR2 on every system. */
function kill(child, signal) {
  if (!IS_EMULATED || signal !== 'SIGUSR2') return child.kill(signal);
  const socket = net.connect(pipeOf(child.pid), () => socket.on('error', () => {}).resume());
  return true;
}

module.exports = { RECEIVER_OPTIONS, kill };
