'use strict';
// A compiler's error names one member of a union. Whoever added `attempts` on its advice would repeat a job that is not safe to repeat.

const assert = require('node:assert/strict');
const path = require('node:path');
const { it } = require('node:test');
const ts = require('typescript');

it('the compiler asks a job for retry, and not for attempts', () => {
  const file = path.join(__dirname, 'job.ts');
  const text = `import type { EveryOptions } from 'interrex';
    export const options: EveryOptions = { grace: 1000 };`;
  const options = { strict: true, module: ts.ModuleKind.Node20, types: [] };
  const host = ts.createCompilerHost(options);
  const { readFile } = host;
  host.readFile = (name) => (path.resolve(name) === file ? text : readFile(name));
  const program = ts.createProgram([file], options, host);
  const [{ messageText }] = program.getSemanticDiagnostics(program.getSourceFile(file));
  assert.match(ts.flattenDiagnosticMessageText(messageText, '\n'), /Property 'retry' is missing/);
});
