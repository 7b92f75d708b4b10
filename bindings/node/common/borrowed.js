'use strict';
// The error for a package whose undocumented members are no longer as Interrex uses them. A version is only ever reported
// here: whether a package works is decided by looking at the members.

const fs = require('node:fs');
const { createRequire } = require('node:module');
const path = require('node:path');
const { configError } = require('./error.js');

const TESTED = {
  '@nestjs/core': '10 to 12',
  '@nestjs/schedule': '4 to 12',
  bull: '4.12.6 to 4.16',
  bullmq: '5.34 to 6.9',
  'class-transformer': '0.4 and 0.5',
  cron: '3 to 5',
  'node-cron': '4.4 to 4.7',
};

/** Not every package exports its manifest, and a bundle has none. @param {string} name @returns {string} */
function versionOf(name) {
  const origins = [process.argv[1], 'index.js'].map((it) => path.resolve(it ?? 'index.js'));
  if (typeof __filename === 'string') origins.push(path.resolve(__filename));
  for (const folder of origins.flatMap((it) => createRequire(it).resolve.paths(name) ?? [])) {
    try {
      return JSON.parse(fs.readFileSync(path.join(folder, name, 'package.json'), 'utf8')).version;
    } catch {
      // It may be in the next folder.
    }
  }
  return '(version unknown)';
}

/** @param {keyof typeof TESTED} name @param {string} [version] */
function versionAdvice(name, version = versionOf(name)) {
  return `This is ${name} ${version}, and versions ${TESTED[name]} are tested: install one of those, or update Interrex`;
}

/** @param {keyof typeof TESTED} name @param {string} what @param {string} [version] */
function changedPackage(name, what, version) {
  return configError(
    `${name} has changed something that Interrex relies on: ${what}. ${versionAdvice(name, version)}`,
  );
}

module.exports = { changedPackage, versionAdvice };
