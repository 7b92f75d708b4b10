'use strict';
// The scenario in every test runner, on every Nest: run.js [--nest MAJOR]. With --nest they work on that Nest
// alone. smoke/install.sh has been there. Where it can't
// work, whatever this package does, the runner must say so of the package that is in the way: what UNSUPPORTED says is
// shown, too. Prints one line for each, and a line of totals.

const { spawn } = require('node:child_process');
const os = require('node:os');
const path = require('node:path');
const { parseArgs } = require('node:util');

const LIMIT_MS = 180_000; // for a machine under load; nothing is measured
const NESTS = [10, 11, 12];
const PROGRAMS = ['application', 'compat', 'library'];

const bin = (...parts) => path.join(__dirname, 'node_modules', ...parts);

function jest(files, folder) {
  const config = {
    rootDir: folder,
    cacheDirectory: path.join(folder, '.jest'),
    testMatch: files.map((file) => `<rootDir>/${file}`),
    moduleFileExtensions: ['js', 'cjs', 'mjs', 'json', 'node'],
    transform: {},
    testTimeout: LIMIT_MS,
  };
  return [
    bin('jest', 'bin', 'jest.js'),
    '--runInBand',
    '--watchman=false',
    '--config',
    JSON.stringify(config),
  ];
}

const vitest = (pool) => (files, folder) => [
  bin('vitest', 'vitest.mjs'),
  ...['run', '--globals', '--root', folder, '--pool', pool, `--test-timeout=${LIMIT_MS}`, ...files],
];
const mocha = (files) => [bin('mocha', 'bin', 'mocha.js'), '--timeout', String(LIMIT_MS), ...files];

/** `modules`: how the tests load what they use. `flags`: for every Node.js that the runner starts. */
const RUNNERS = [
  { name: 'jest', modules: 'cjs', command: jest },
  { name: 'jest', modules: 'cjs', command: jest, flags: '--experimental-vm-modules' },
  { name: 'jest', modules: 'mjs', command: jest, flags: '--experimental-vm-modules' },
  { name: 'vitest threads', modules: 'mjs', command: vitest('threads') },
  { name: 'vitest forks', modules: 'mjs', command: vitest('forks') },
  { name: 'vitest vmThreads', modules: 'mjs', command: vitest('vmThreads') },
  { name: 'vitest vmForks', modules: 'mjs', command: vitest('vmForks') },
  { name: 'mocha', modules: 'cjs', command: mocha },
  { name: 'mocha', modules: 'mjs', command: mocha },
  { name: 'node:test', modules: 'cjs', command: (files) => ['--test', ...files] },
  { name: 'node:test', modules: 'mjs', command: (files) => ['--test', ...files] },
];

/** Whether what is tested is required anywhere. */
const requires = (runner, program) => runner.modules === 'cjs' || program === 'library';

/** What fails before this package is asked for anything: `blame` is what the runner then says. */
const UNSUPPORTED = [
  {
    why: 'Jest requires an ES module, which Nest 12 is, with --experimental-vm-modules alone',
    holds: ({ runner, nest, program }) =>
      runner.command === jest &&
      requires(runner, program) &&
      nest === 12 &&
      runner.flags === undefined,
    blame: /Must use import to load ES Module: \S+node_modules\/@nestjs\//,
  },
];

/** Runs a command to its end; what it said is returned. */
function run(executable, args, { folder, flags }) {
  return new Promise((resolve) => {
    const child = spawn(executable, args, {
      cwd: folder,
      env: { ...process.env, NODE_OPTIONS: flags ?? '', NO_COLOR: '1', FORCE_COLOR: '0' },
      stdio: ['ignore', 'pipe', 'pipe'],
      timeout: LIMIT_MS,
      killSignal: 'SIGKILL',
    });
    let said = '';
    child.stdout.on('data', (data) => (said += data));
    child.stderr.on('data', (data) => (said += data));
    child.on('close', (code) => resolve({ code, said }));
  });
}

/** Programs in one runner; null if all is as it should be, else what was said. */
async function trouble({ runner, nest, programs, unsupported }) {
  const folder = path.join(__dirname, '..', `nest-${nest}`, '.test');
  const files = programs.map((program) => `${program}.test.${runner.modules}`);
  const { code, said } = await run(process.execPath, runner.command(files, folder), {
    folder,
    flags: runner.flags,
  });
  if (unsupported === undefined) return code === 0 ? null : said;
  if (code === 0) return `this works now: ${unsupported.why}`;
  return unsupported.blame.test(said) ? null : said;
}

/** What a runner has to do on a Nest and a Node.js: all programs at once, but for each that can't work. */
function cellsOf(cell) {
  const cells = PROGRAMS.filter(
    (program) => program !== 'library' || cell.runner.modules === 'mjs',
  ).map((program) => ({
    ...cell,
    programs: [program],
    unsupported: UNSUPPORTED.find(({ holds }) => holds({ ...cell, program })),
  }));
  const work = cells.filter(({ unsupported }) => unsupported === undefined);
  const programs = work.flatMap((each) => each.programs);
  return [
    ...(programs.length > 0 ? [{ ...cell, programs }] : []),
    ...cells.filter(({ unsupported }) => unsupported !== undefined),
  ];
}

function title({ runner, nest, programs, unsupported }) {
  const flags = runner.flags === undefined ? '' : ` ${runner.flags}`;
  const loads = runner.modules === 'cjs' ? 'require' : 'import';
  const fails = unsupported === undefined ? '' : ` (fails: ${unsupported.why})`;
  return `${runner.name}${flags}, ${loads}: ${programs.join(', ')} on Nest ${nest}${fails}`;
}

async function main() {
  const { values } = parseArgs({ options: { nest: { type: 'string' } } });
  const cells = NESTS.flatMap((nest) => RUNNERS.map((runner) => ({ nest, runner })))
    .filter(({ nest }) => values.nest === undefined || nest === Number(values.nest))
    .flatMap(cellsOf);
  let passed = 0;
  let failed = 0;
  const work = async () => {
    for (let cell = cells.shift(); cell !== undefined; cell = cells.shift()) {
      const said = await trouble(cell);
      if (said !== null) console.log(said);
      console.log(`  ${said === null ? '✔' : '✖'} ${title(cell)}`);
      if (said === null) passed += 1;
      else failed += 1;
    }
  };
  await Promise.all(Array.from({ length: os.availableParallelism() }, work));
  console.log(`runners: ${passed} passed, ${failed} failed`);
  process.exit(failed === 0 ? 0 : 1);
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
