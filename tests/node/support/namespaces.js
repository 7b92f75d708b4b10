'use strict';

const { spawnSync } = require('node:child_process');

/** The words before a command that make it process 1. A chroot refuses the user namespace, which root can do without. */
function asProcess1() {
  const user = spawnSync('unshare', ['-Ur', 'true']).status === 0 ? ['-Ur'] : [];
  return ['unshare', ...user, '--pid', '--kill-child'];
}

module.exports = { asProcess1 };
