'use strict';
// The descriptors and threads of this process, as Linux lists them.

const { once } = require('node:events');
const fs = require('node:fs');
const net = require('node:net');

/** What an election needs until it is collected: the background loop and its wake-ups. */
const OF_THE_LOOP = /^(anon_inode:\[(eventfd|eventpoll|timerfd)\]|thread)/;

function descriptors() {
  return fs.readdirSync('/proc/self/fd').flatMap((fd) => {
    try {
      return `${fs.readlinkSync(`/proc/self/fd/${fd}`)} (${fd})`;
    } catch {
      return []; // it was closed after the listing, as the listing's own is
    }
  });
}

function resources() {
  return [...descriptors(), ...fs.readdirSync('/proc/self/task').map((id) => `thread ${id}`)];
}

class Baseline {
  #before = new Set(resources());

  /** First makes Node.js open what it opens on first use and then keeps. */
  static async take() {
    await fs.promises.stat('.'); // the thread pool
    const server = net.createServer().listen(0, '127.0.0.1'); // a spare descriptor
    await once(server, 'listening');
    await once(server.close(), 'close');
    return new Baseline();
  }

  extra() {
    return resources().filter((it) => !this.#before.has(it));
  }

  /** Connections, files and watches, which a stop must close. */
  extraOfStores() {
    return this.extra().filter((it) => !OF_THE_LOOP.test(it));
  }
}

module.exports = { Baseline };
