'use strict';
// Reduces V8's coverage files in a folder to our own scripts, in place: select.js FOLDER MAPPED-NEST-BUILD.
// The tests load the Nest module as it ships, without source maps, from the checkout or from an unpacked archive. Each such
// script is counted for its twin in the build that has source maps, which differs only by a last comment.

const fs = require('node:fs');
const path = require('node:path');
const { pathToFileURL } = require('node:url');

const [folder, mappedBuild] = process.argv.slice(2);
const binding = pathToFileURL(path.join(__dirname, '../../bindings/node/')).href;
const mapped = pathToFileURL(mappedBuild).href;
const NEST_BUILD = /^file:.*\/(nestjs-module|@interrex\/nestjs)\/dist(?=\/)/;

/**
 * @param {string} file
 * @returns {{ url: string }[]}
 */
function scriptsIn(file) {
  try {
    return JSON.parse(fs.readFileSync(file, 'utf8')).result;
  } catch (error) {
    if (error instanceof SyntaxError) return []; // a test killed the process while it wrote
    throw error;
  }
}

for (const name of fs.readdirSync(folder)) {
  const file = path.join(folder, name);
  const result = scriptsIn(file)
    .map((script) => ({ ...script, url: script.url.replace(NEST_BUILD, () => mapped) }))
    .filter(({ url }) => url.startsWith(binding) || url.startsWith(mapped));
  if (result.length > 0) fs.writeFileSync(file, JSON.stringify({ result }));
  else fs.rmSync(file);
}
