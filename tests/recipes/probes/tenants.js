'use strict';
// Loaded before examples/tenant-events/worker.mjs, which runs unchanged. It sets the timing and takes orders:
// SIGHUP: freeze just before the next batch is sent, after every check of leadership.
// SIGUSR2: die just before the next checkpoint, after its batch was added.
// SIGQUIT: print the histories and the cards.

const { Socket } = require('node:net');
const interrex = require('interrex');

let order = null;
process.on('SIGHUP', () => (order = 'freeze')).on('SIGUSR2', () => (order = 'die'));

const { write } = Socket.prototype;
Socket.prototype.write = function (data, ...rest) {
  if (order === 'freeze' && data.includes('"tenant"')) {
    order = null;
    process.kill(process.pid, 'SIGSTOP');
  }
  return write.call(this, data, ...rest);
};

const { publish } = interrex.Election.prototype;
interrex.Election.prototype.publish = function (...given) {
  if (order === 'die') process.kill(process.pid, 'SIGKILL');
  return publish.apply(this, given);
};

interrex.Partitions = class extends interrex.Partitions {
  constructor(options) {
    const timeout = Number(process.env.TIMEOUT_MS);
    super({ ...options, profile: 'fast', links: 'off', heartbeat: timeout / 5, timeout });
    process.on('SIGQUIT', () => {
      console.log('members', JSON.stringify(this.members()));
      for (let p = 0; p < options.partitions; p++) {
        console.log('history', p, JSON.stringify(this.election(p).history()));
      }
    });
  }
};
