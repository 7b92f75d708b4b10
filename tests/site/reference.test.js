'use strict';
// The site in build/site and an editor show every public option, and the examples in the declarations compile.
const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { test } = require('node:test');
const { jobOptionNames } = require('interrex/internal');
const { ROOT, completions, errors, exported } = require('./editor.js');

const SITE = path.join(ROOT, 'build/site');
const PAGES = fs.readdirSync(SITE, { recursive: true });
const read = (page) => fs.readFileSync(path.join(SITE, page), 'utf8');
const EXPORTS = exported();

/** A type that several entries export has one page. */
function pageOf({ entry, name }) {
  const pages = PAGES.filter((page) => page.endsWith(`.${name}.html`));
  assert.ok(pages.length, `${name} has no page`);
  return read(pages.find((page) => page.includes(`/${entry.replace(/[@/]/g, '_')}.`)) ?? pages[0]);
}

for (const type of EXPORTS.filter(({ name }) => /(Options|Config)$/.test(name))) {
  test(`the site shows each of ${type.name} in ${type.entry}`, () => {
    const offered = [
      ...completions(`const options: import('${type.entry}').${type.name} = { `).keys(),
    ];
    assert.ok(offered.length);
    const page = pageOf(type);
    assert.deepEqual(
      offered.filter((name) => !new RegExp(`id="${name}(-\\d+)?"`, 'i').test(page)),
      [],
    );
  });
}

for (const call of ["LeaderCron('0 3 * * *'", 'LeaderInterval(1000']) {
  test(`an editor explains each option that a job accepts in ${call}, ...)`, () => {
    const offered = completions(`(await import('@interrex/nestjs/schedule')).${call}, { `);
    const names = [...jobOptionNames(), 'name', 'election', 'passRun', ...offered.keys()];
    assert.deepEqual(
      names.filter((name) => !offered.get(name)),
      [],
    );
  });
}

test('the Python reference shows each option of a job', () => {
  const page = read('api/python.html');
  const every = page.slice(page.indexOf('id="interrex.Election.every"')).split(/<h\d/)[0];
  for (const name of jobOptionNames())
    assert.match(every, new RegExp(`>${name.replace(/[A-Z]/g, '_$&').toLowerCase()}<`));
});

test('the main entry points have an example', () => {
  const main =
    /^(Election|Partitions|f(eed|enced)Queue|postgresOutbox|redisStream|statusPage|Leader(ElectionModule|Cron|Interval)|WhileLeader|FeedQueue)$/;
  const found = EXPORTS.filter(({ entry, name }) => main.test(name) && !/compat|bull$/.test(entry));
  assert.deepEqual(
    found.filter(({ examples }) => !examples.length),
    [],
  );
});

// An example leaves out its imports and the application's own objects.
const CONTEXT = `
  import { createServer } from 'node:http';
  import { Election, Partitions } from 'interrex';
  import { feedQueue } from 'interrex/bullmq';
  import { postgresOutbox, redisStream } from 'interrex/sources';
  import { statusPage } from 'interrex/status';
  import { FeedQueue, LeaderElectionModule, LeaderPoll, WhileLeader } from '@interrex/nestjs';
  import { LeaderCron, LeaderInterval } from '@interrex/nestjs/schedule';
  import type { JobRun, Leadership } from 'interrex';
  import type { FeedContext } from '@interrex/nestjs';
  declare const election: Election, queue: import('bullmq').Queue, redis: import('ioredis').Redis;
  declare const pool: import('interrex/sources').OutboxPool, source: import('interrex/sources').StreamSource;
  type Work = (...given: unknown[]) => Promise<void>;
  declare const nightly: Work, poll: Work, sendReport: Work, charge: Work, remind: Work;
  declare const due: () => Promise<string[]>;
`;

test('the examples arrive whole in an editor, and compile', () => {
  for (const example of new Set(EXPORTS.flatMap(({ examples }) => examples))) {
    assert.deepEqual(errors(`${CONTEXT}{\n${example}\n}`), [], example);
  }
});

test('the navigation has every page in the folders of the manual', () => {
  const navigation = read('index.html').split('<article')[0];
  const pages = fs
    .readdirSync(path.join(ROOT, 'docs'), { recursive: true })
    .filter((file) => /\/(?!README).*\.md$/.test(file));
  assert.ok(pages.length);
  assert.deepEqual(
    pages.filter((file) => !navigation.includes(`docs/${file.replace(/md$/, 'html')}"`)),
    [],
  );
});
