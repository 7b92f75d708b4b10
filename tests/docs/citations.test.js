'use strict';
// The pages and sections that messages, alerts and comments name exist. scripts/check_links.py checks the links between pages.
const assert = require('node:assert/strict');
const { execFileSync } = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');
const { it } = require('node:test');

const root = path.join(__dirname, '..', '..');
const read = (file) => fs.readFileSync(path.join(root, 'docs', file), 'utf8');

const anchorsOf = (text) =>
  text.match(/(?<=^#+ ).*/gm).map((heading) =>
    heading
      .toLowerCase()
      .replace(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  );

// tests/node/monitoring/56-monitoring.test.js checks the anchors that an alert takes from the kind of a problem.
it('the sources name only pages and sections that exist', () => {
  const folders = [
    'core',
    'bindings',
    'nestjs-module/src',
    'examples',
    'packaging',
    'docs/monitoring',
  ];
  const search = ['grep', '-hoIE', 'docs/[a-z/-]+\\.md(#[a-z0-9_-]+)?', '--', ...folders];
  const cited = execFileSync('git', search, { cwd: root, encoding: 'utf8' }).match(
    /(?<=docs\/).*/g,
  );
  for (const link of new Set(cited)) {
    const [page, anchor] = link.split('#');
    const anchors = anchorsOf(read(page));
    assert.ok(!anchor || anchors.includes(anchor), link);
  }
});

it('the index lists every page', () => {
  const index = read('README.md');
  const folders = index.match(/(?<=^## ).*/gm).map((heading) => heading.toLowerCase());
  const pages = folders.flatMap((folder) =>
    fs.readdirSync(path.join(root, 'docs', folder)).map((file) => `${folder}/${file}`),
  );
  assert.deepEqual(
    index.match(/(?<=^- \[.*\]\()[^)]+/gm).sort(),
    pages.filter((page) => page.endsWith('.md')).sort(),
  );
});
