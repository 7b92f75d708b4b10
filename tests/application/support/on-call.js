'use strict';
// Opens a site for the trials of problems: the shop, modules of on-call/, and the billing service of docs/production.md.

const fs = require('node:fs');
const path = require('node:path');
const { printedModule } = require('./billing.js');
const { ROOT } = require('./project.js');

const NAMES = fs
  .readdirSync(path.join(__dirname, '../shop/features'))
  .map((file) => path.parse(file).name)
  .filter((name) => name !== 'monitoring'); // its jobs always fail
const FEATURES = Object.fromEntries(NAMES.map((name) => [name, require(`../checks/${name}.js`)]));

function addModules(project, modules) {
  const inProject = (file) => path.join(project.folder, file);
  fs.cpSync(path.join(__dirname, '../on-call'), inProject('src/on-call'), { recursive: true });
  project.write('src/on-call/billing.module.ts', printedModule);
  const exported = modules.map((name) => `export * from '../../on-call/${name}.js';\n`);
  fs.appendFileSync(inProject('src/shop/features/index.ts'), exported.join(''));
  const metrics = 'node_modules/prom-client';
  fs.symlinkSync(path.join(ROOT, metrics), inProject(metrics));
}

async function openSite(site, modules) {
  await site.open(NAMES, { persists: true, extend: (project) => addModules(project, modules) });
  await Promise.all(Object.values(FEATURES).map(({ prepare }) => prepare?.(site)));
}

module.exports = { FEATURES, openSite };
