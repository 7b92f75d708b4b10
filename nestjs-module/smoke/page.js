'use strict';
// Compiles and runs the programs in elector/, which make the calls that nest-leader-election documents.
// page.js HOME VERSION: the modules are those that a file in HOME finds, and Nest is of that version. Prints one line.

const assert = require('node:assert/strict');
const { spawn } = require('node:child_process');
const { once } = require('node:events');
const fs = require('node:fs');
const { createRequire } = require('node:module');
const path = require('node:path');
const ts = require('typescript');
const { startPostgres } = require('../../tests/node/support/postgres.js');

const [home, version] = process.argv.slice(2);
const COMPAT = '@interrex/nestjs/compat/nest-leader-election';
const LIMIT_MS = 60_000; // for a machine under load; nothing is measured
const COMPILER = {
  module: ts.ModuleKind.CommonJS,
  target: ts.ScriptTarget.ES2022,
  experimentalDecorators: true,
  emitDecoratorMetadata: true,
  esModuleInterop: true,
};

async function until(what, check) {
  const signal = AbortSignal.timeout(LIMIT_MS);
  while (!(await check())) {
    if (signal.aborted) throw new Error(`in vain: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
}

const source = (name) => fs.readFileSync(path.join(__dirname, 'elector', `${name}.txt`), 'utf8');

/** Compiles a program into `directory`, and returns its path. */
function compiled(directory, name) {
  const { outputText } = ts.transpileModule(source(name), { compilerOptions: COMPILER });
  const file = path.join(directory, `${name}.js`);
  fs.writeFileSync(file, outputText);
  return file;
}

/** TypeScript's errors in the programs, with the old module resolution and with the new. */
function complaints(directory) {
  const programs = ['shop', 'migrations', 'sweeper'].map((name) => {
    const file = path.join(directory, `${name}.ts`);
    fs.writeFileSync(file, source(name));
    return file;
  });
  const { Node10, Node16 } = ts.ModuleResolutionKind;
  const ways = [
    { moduleResolution: Node10, ignoreDeprecations: '6.0' },
    { moduleResolution: Node16, module: ts.ModuleKind.Node20 },
  ];
  return ways.flatMap((way) => {
    const options = {
      ...COMPILER,
      ...way,
      strict: true,
      noEmit: true,
      skipLibCheck: true,
      types: [],
    };
    return ts
      .getPreEmitDiagnostics(ts.createProgram(programs, options))
      .map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, ' '));
  });
}

/** Boots a module and waits until its service has worked as the leader. */
async function boot(nest, module, Stocktaking) {
  process.env.INTERREX_CANDIDATE = 'true';
  const application = await nest.NestFactory.createApplicationContext(module, {
    logger: ['warn', 'error'],
  });
  const service = application.get(Stocktaking);
  await until('the leader works', () => {
    service.count();
    return service.counted > 0;
  });
  return application;
}

async function main() {
  const directory = fs.mkdtempSync(path.join(home, 'page-'));
  const find = createRequire(path.join(directory, 'page.js'));
  find('reflect-metadata');
  const nest = find('@nestjs/core');
  const installed = find('@nestjs/core/package.json').version;
  assert.equal(installed.split('.')[0], version, `this is Nest ${installed}`);
  const typeorm = find('typeorm');
  const compat = find(COMPAT);
  const server = await startPostgres();
  try {
    assert.deepEqual(complaints(directory), []);
    await server.say('CREATE DATABASE shop');
    const { port } = server;
    const url = server.url.replace(/postgres$/, 'shop');

    // The schema does not exist yet.
    const { shop, Stocktaking, inNewSchema, afterMigration } = find(compiled(directory, 'shop'));
    const first = await boot(nest, shop(port, inNewSchema), Stocktaking);
    const [lease] = await first.get(typeorm.DataSource).getRepository(compat.LeaderLease).find();
    assert.equal(lease.id, 1);
    await first.get(compat.LeaderElectorService).release();
    await first.close();

    // The migration makes what the settings leave alone. They name no schema: it is the default one here.
    const { InBackOffice, InPublic } = find(compiled(directory, 'migrations'));
    assert.equal(new InBackOffice().schema, 'back_office');
    const migrations = [InBackOffice, InPublic];
    const dataSource = new typeorm.DataSource({ type: 'postgres', url, migrations });
    await dataSource.initialize();
    assert.equal((await dataSource.runMigrations()).length, 2);
    await dataSource.destroy();

    const second = await boot(nest, shop(port, afterMigration), Stocktaking);
    const { election } = second.get(compat.LeaderElectorService);
    assert.equal(election.isLeader(), true);
    await second.close();
    assert.equal(election.isLeader(), false);

    // Standalone: a process that nothing but a signal ends.
    const program = `require(${JSON.stringify(compiled(directory, 'sweeper'))}).sweep('${url}')`;
    const child = spawn(process.execPath, ['-e', program], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    let output = '';
    child.stdout.on('data', (data) => (output += data));
    const exit = once(child, 'exit');
    try {
      await until('it sweeps', () => output.includes('sweeping'));
    } finally {
      child.kill('SIGTERM');
      await exit;
    }
  } finally {
    await server.stop();
    fs.rmSync(directory, { recursive: true });
  }
  console.log(`  ✔ programs written for nest-leader-election on Nest ${installed}`);
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
