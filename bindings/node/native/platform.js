'use strict';
// Names the platform of this process as the packages do: in prebuilds/<platform>, and in @interrex/<platform>.

const fs = require('node:fs');

/** A process that runs on glibc has it mapped. */
function onMusl() {
  try {
    return !/\/libc(\.so\.6|-[\d.]+\.so)$/m.test(fs.readFileSync('/proc/self/maps', 'latin1'));
  } catch {
    return false;
  }
}

/** @returns {string} such as darwin-arm64 or linux-x64-musl */
function platform() {
  const name = `${process.platform}-${process.arch}`;
  return process.platform === 'linux' && onMusl() ? `${name}-musl` : name;
}

module.exports = { platform };
