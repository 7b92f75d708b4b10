'use strict';
// Preloaded into a replica. After SIGWINCH, the process stops itself just before it sends its next reminder. The add has then passed
// every check in the process, so only the store can refuse it. Nest would shut down on SIGUSR2.
const { Socket } = require('node:net');

const { write } = Socket.prototype;
process.once('SIGWINCH', () => {
  Socket.prototype.write = function (chunk, ...rest) {
    if (Buffer.from(chunk).includes('"customer":7')) {
      Socket.prototype.write = write;
      process.kill(process.pid, 'SIGSTOP');
    }
    return write.call(this, chunk, ...rest);
  };
});
