'use strict';
// Loaded before a member, it holds a connection to TETHER_PORT, whose close shows when the process's death can first be seen.

require('node:net').connect(Number(process.env.TETHER_PORT), '127.0.0.1').unref();
