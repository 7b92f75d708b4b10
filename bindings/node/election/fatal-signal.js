'use strict';
// Nest and signal-exit end a process by sending it their signal again, which skips the `exit` event where leaderships and
// locks are released. This releases them just before that signal. It must never do so in a process that lives on, where the
// work is still running, and a shutdown hook of Nest cannot tell: `app.close(signal)` calls it in the same way.

const { signals } = require('node:os').constants;
const native = require('../native/native.js');

const FATAL = /** @type {const} */ ([
  'SIGTERM',
  'SIGINT',
  'SIGHUP',
  'SIGQUIT',
  'SIGUSR2',
  'SIGABRT',
]);
const SIGNAL_STATUS = 128;

let isWatching = false;

/** A listener would delay the signal, lose it if the event loop ends first, and keep libraries like signal-exit from acting. */
function releaseBeforeFatalSignal() {
  if (isWatching) return;
  isWatching = true;
  process.kill = new Proxy(process.kill, {
    apply(kill, self, args) {
      const [pid, given = 'SIGTERM'] = args;
      const signal = FATAL.find((name) => name === given || signals[name] === given);
      if (signal && pid === process.pid && process.listenerCount(signal) === 0) {
        // The kernel drops the unhandled signals of a container's first process.
        if (pid === 1) process.exit(SIGNAL_STATUS + signals[signal]);
        native.closeAll();
      }
      return Reflect.apply(kill, self, args);
    },
  });
}

module.exports = { releaseBeforeFatalSignal };
