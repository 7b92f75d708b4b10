'use strict';
// key-holder.js URL LABEL FOLDER: holds the keys in FOLDER/keys, and calls each on a line of input.

const { once } = require('node:events');
const { appendFileSync, readFileSync } = require('node:fs');
const { Partitions } = require('interrex');

const [url, label, folder] = process.argv.slice(2);
const group = new Partitions({
  name: 'tenants',
  url,
  label,
  partitions: 8,
  profile: 'fast',
  links: 'off',
});
const held = new Set();
const keys = () => readFileSync(`${folder}/keys`, 'utf8').split(' ');
const note = (...words) => appendFileSync(`${folder}/journal`, `${words.join(' ')}\n`);

async function hold(key, leadership) {
  held.add(key);
  note('holds', label, key);
  leadership.progress();
  if (!leadership.draining.aborted) await once(leadership.draining, 'abort');
  held.delete(key);
  note('drops', label, key);
}

group.handle('send', (_, { key }) => note(held.has(key) ? 'sends' : 'lacks', label, key));
process.stdin.on('end', () => process.exit());
process.stdin.on('data', async () => {
  await Promise.all(keys().map((key) => group.ask(key, 'send')));
  note('asked', label, 'all');
});
void group.start().then(() => group.runKeys({ keys, refresh: 500, concurrency: 4 }, hold));
