'use strict';
// A bundler takes the JavaScript elsewhere and leaves the compiled addon behind: the error says so, and what to do.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { it } = require('node:test');
const { runFile } = require('../support/child.js');

const source = (name) =>
  fs.readFileSync(path.join(__dirname, '..', '..', '..', 'bindings', 'node', name), 'utf8');

/** The loader's modules in one file, as a bundler writes them. */
const bundle = `
const modules = {
  '../common/error.js': (module, require) => { ${source('common/error.js')} },
  './error-report.js': (module, require) => { ${source('common/error-report.js')} },
  './masking.js': (module, require) => { ${source('common/masking.js')} },
  './thrown.js': (module, require) => { ${source('common/thrown.js')} },
  './absent.js': (module, require) => { ${source('native/absent.js')} },
  './platform.js': (module, require) => { ${source('native/platform.js')} },
  './native.js': (module, require) => { ${source('native/native.js')} },
};
const load = (name) => {
  if (!modules[name] && !name.startsWith('node:')) throw new Error('not in this bundle: ' + name);
  if (!modules[name]) return require(name);
  const module = { exports: {} };
  modules[name](module, load);
  return module.exports;
};
const native = load('./native.js');
try {
  console.log('version', native.Handle && native.version);
} catch (error) {
  console.log(error.name, error.code, error.message);
}`;

function application(t) {
  const root = fs.mkdtempSync(path.join(os.tmpdir(), 'interrex-bundled-'));
  t.after(() => fs.rmSync(root, { recursive: true }));
  fs.mkdirSync(path.join(root, 'dist', 'server'), { recursive: true });
  fs.writeFileSync(path.join(root, 'package.json'), '{ "name": "application" }');
  return path.join(root, 'dist', 'server');
}

async function says(t, file, text) {
  fs.writeFileSync(file, text);
  const { lines, errors } = await runFile(t, file, { INTERREX_ADDON: '' }).ended();
  const told = lines.join('\n');
  assert.match(told, /^InterrexError UNSUPPORTED interrex was bundled into /, errors);
  assert.match(told, /--external:interrex/);
  assert.match(told, /single executable.*INTERREX_ADDON/);
  assert.doesNotMatch(told, /node-gyp/); // there is nothing to build in a bundle
  return told;
}

it('in a CommonJS bundle', async (t) => {
  const file = path.join(application(t), 'main.js');
  assert.ok((await says(t, file, bundle)).includes(file));
});

it('in a bundle of ES modules, which knows no __dirname', async (t) => {
  const file = path.join(application(t), 'main.mjs');
  const require = `import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);`;
  await says(t, file, require + bundle);
});

it('with the addon beside it, which INTERREX_ADDON names', async (t) => {
  const folder = application(t);
  fs.writeFileSync(path.join(folder, 'main.js'), bundle);
  const addon = path.join(folder, 'addon.node');
  fs.copyFileSync(require('interrex').versions.addon, addon);
  const bundled = runFile(t, path.join(folder, 'main.js'), { INTERREX_ADDON: addon });
  const { lines, errors } = await bundled.ended();
  assert.match(lines.join(), /^version \d/, errors);
});
