'use strict';
// The table of docs/reference/options.md, and the comments of the types, say what the core's table says.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { describe, it } = require('node:test');

const root = path.join(__dirname, '..', '..');
const { options } = require(path.join(root, 'build', 'Release', 'interrex.node'));
const read = (file) => fs.readFileSync(path.join(root, file), 'utf8');

const inNode = (name) => name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());
const code = (text) => `\`${text}\``;
const time = (ms) => (ms >= 1000 ? `${ms / 1000} s` : ms > 0 ? `${ms} ms` : '0');

// Fields of the option `tls` in Node, under the names of tls.connect().
const TLS_FIELDS = {
  tls_ca: 'tls.ca',
  tls_cert: 'tls.cert',
  tls_key: 'tls.key',
  tls_server_name: 'tls.servername',
  tls_verify: 'tls.rejectUnauthorized',
};
const NODE_DEFAULTS = { stallLimit: '30000' };
const ABSENT = '–';

// What the columns "Values" and "Default" have to say.
function cells({ key, kind, least, most, words, default: standard }) {
  switch (kind) {
    case 'text':
      return [`${least} to ${most} bytes`, standard && code(standard)];
    case 'bytes':
      return [`up to ${most} bytes`, null];
    case 'pem':
      return ['PEM text, or a path', null];
    case 'word':
      return [words.map(code).join(', '), standard && code(standard)];
    case 'flag':
      return [key === 'credentials' ? 'a function; in C, boolean' : 'boolean', standard];
    case 'milliseconds':
      return [`${time(least)} to ${time(most)}`, time(Number(standard))];
    case 'fraction':
      return [`${least / 1e6} to ${most / 1e6}`, standard];
    case 'count':
      return [`${least} to ${most}`, standard];
    default:
      throw new Error(`no page says what a ${kind} takes`);
  }
}

// The rows below "## All options". tests/docs/test_pages_reference.py checks the Python column.
function rowsOf(page) {
  const [section] = page.split('\n## All options\n')[1].split('\n## ');
  const lines = section.split('\n').filter((line) => line.startsWith('| '));
  return lines.slice(2).map((line) => {
    const [node, , c, takes, standard] = line.slice(2).split(' | ');
    return { node, c, takes, standard };
  });
}

describe('the options', () => {
  const rows = rowsOf(read('docs/reference/options.md'));
  const rowOf = (key) => rows.find(({ c }) => c === code(key));

  it('of the page are those of the core, under their names in C and Node', () => {
    const nameOf = ({ key, name }) =>
      key === 'pulse_on_call' ? ABSENT : code(TLS_FIELDS[key] ?? inNode(name));
    const expected = [
      ...options.map((option) => [nameOf(option), code(option.key)]),
      ...['url', 'redis', 'transport', 'voters', 'onError', 'handleSignals'].map((name) => [
        code(name),
        ABSENT,
      ]),
    ];
    assert.deepEqual(rows.map(({ node, c }) => [node, c]).sort(), expected.sort());
  });

  it('of the page have the bounds and defaults of the core', () => {
    for (const option of options) {
      const { key } = option;
      const [takes, standard] = cells(option);
      assert.equal(rowOf(key).takes, takes, `${key} takes`);
      // A remark may follow; where the core has no default, the page says in words what happens.
      if (standard !== null) assert.equal(rowOf(key).standard.split(';')[0], standard, key);
    }
    const stallLimit = time(Number(NODE_DEFAULTS.stallLimit));
    assert.ok(rowOf('stall_limit_ms').standard.includes(`; ${stallLimit} in Node.js`));
  });

  it('of the types are those of the core, with their units and defaults', () => {
    const [, common] = /interface CommonOptions<Meta, Text = never> \{(.*?)\n\}/s.exec(
      read('bindings/node/election/option-types.d.ts'),
    );
    const fields = [...common.matchAll(/\/\*\*(.*?)\*\/\s+(\w+)\??: (.*?);/gs)];
    const told = new Map(fields.map(([, comment, name, type]) => [name, { comment, type }]));
    const without = ['pulse_on_call', 'credentials', ...Object.keys(TLS_FIELDS)];
    const known = options.filter(({ key }) => !without.includes(key));
    assert.deepEqual([...told.keys()].sort(), known.map(({ name }) => inNode(name)).sort());
    for (const option of known) {
      const name = inNode(option.name);
      const { comment, type } = told.get(name);
      const standard = option.kind === 'milliseconds' ? option.default : cells(option)[1];
      const begin = NODE_DEFAULTS[name] ?? standard;
      if (begin) assert.ok(comment.includes(`Default ${begin}.`), name);
      if (option.kind === 'milliseconds') assert.match(comment, /in milliseconds/, name);
      for (const word of option.words) assert.ok(type.includes(`'${word}'`), `${name}: ${word}`);
    }
  });
});
