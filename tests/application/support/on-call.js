'use strict';
// Opens a site for the trials of problems: the shop, modules of on-call/, and the billing service of docs/start/production.md.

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

// The shop's own pace suits a short test. Over minutes, a loaded machine falls behind it, and then really misses ticks.
function slowDown(project) {
  const features = 'src/shop/features';
  for (const file of ['cron.ts', 'periods.ts']) {
    project.replace(`${features}/${file}`, "'* * * * * *'", "'*/10 * * * * *'");
  }
  project.replace(`${features}/periods.ts`, '1000, work', '10_000, work');
  project.replace(`${features}/periods.ts`, 'Interval(1000', 'Interval(10_000');
  for (const timer of ['@Interval', '@LeaderPoll']) {
    project.replace(
      `${features}/leadership.ts`,
      `${timer}(500)\n  async`,
      `${timer}(5000)\n  async`,
    );
    project.replace(`${features}/leadership.ts`, `${timer}(500)`, `${timer}(5000)`);
  }
  project.replace(`${features}/feeds.ts`, 'sleep(100,', 'sleep(2000,');
  project.replace('src/shop/waiting.ts', 'sleep(50)', 'sleep(1000)');
}

async function openSite(site, modules) {
  const extend = (project) => {
    addModules(project, modules);
    slowDown(project);
  };
  await site.open(NAMES, { persists: true, extend });
  await Promise.all(Object.values(FEATURES).map(({ prepare }) => prepare?.(site)));
}

module.exports = { FEATURES, openSite };
