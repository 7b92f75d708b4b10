// Turns the folder's TypeScript into JavaScript. tests/docs/test_pages_nest.py checks the types.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';

const ts = createRequire(import.meta.url)('typescript');
const compilerOptions = {
  module: 'esnext',
  target: 'es2022',
  experimentalDecorators: true,
  emitDecoratorMetadata: true,
};
for (const file of readdirSync('.').filter((name) => name.endsWith('.ts'))) {
  const { outputText } = ts.transpileModule(readFileSync(file, 'utf8'), { compilerOptions });
  writeFileSync(file.replace(/ts$/, 'js'), outputText);
}
