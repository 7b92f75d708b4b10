/** An application may import the package while one of its libraries requires it. */
import assert from 'node:assert/strict';
import { readFileSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { compileFunction } from 'node:vm';

const { exports: entries } = require('../../package.json') as { exports: object };
const OF_NODE = ['default', 'module.exports', '__esModule'];

describe('import and require', () => {
  // After a stat of a socket, as when an earlier test removes a directory of `local:`, Node takes links of packages for
  // the packages themselves. Any other stat ends that.
  before(() => statSync(__filename));

  for (const entry of Object.keys(entries).filter((it) => !it.endsWith('.json'))) {
    const name = `@interrex/nestjs${entry.slice(1)}`;
    it(`give the same names and injection tokens of ${name}`, async () => {
      const imported = Object.entries((await import(name)) as object);
      const named = imported.filter(([key]) => !OF_NODE.includes(key));
      assert.ok(named.length > 0);
      assert.deepEqual(Object.fromEntries(named), { ...(require(name) as object) });
    });
  }
});

describe('a bundle of ES modules without require', () => {
  it('fails the boot, instead of taking class-transformer for missing', () => {
    const file = require.resolve('../../dist/cjs/calls/transformer.js');
    const bundled = (name: string): unknown => {
      if (name.startsWith('class-transformer')) throw new ReferenceError('require is not defined');
      return createRequire(file)(name);
    };
    const loaded = {} as { loadTransformer(): void };
    compileFunction(readFileSync(file, 'utf8'), ['exports', 'require'])(loaded, bundled);
    assert.throws(() => loaded.loadTransformer(), { code: 'CONFIG', message: /createRequire/ });
  });
});
