'use strict';
// The judge names each kind of fault, and accepts what the manual allows.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { judge } = require('./judge.js');

const FENCED = { error: 'term 1 may write no more', code: 'FENCED' };
const RESET = { error: 'read ECONNRESET' };

/** A call of four jobs, the terms of those that exist, and the expected findings. */
const CASES = {
  'a complete bulk': [{ outcome: {} }, [1, 1, 2, 2], []],
  'a refused bulk': [{ outcome: FENCED }, [], []],
  'a late job': [{ outcome: {} }, [1, 2, 1, 2], ['order']],
  'a job without an origin': [{ outcome: {} }, [1, 1, 1, undefined], ['order']],
  'a missing bulk': [{ outcome: {} }, [], ['lost']],
  'a missing chunk': [{ chunk: 2, outcome: { ...FENCED, added: 2 } }, [], ['lost']],
  'a refused bulk that exists': [{ outcome: FENCED }, [1, 1, 1, 1], ['ghost']],
  'a doubled bulk': [{ outcome: {} }, [1, 1, 1, 1, 1, 1, 1, 1], ['double']],
  'the right ids': [{ outcome: { ids: ['0', '1', '2', '3'] } }, [1, 1, 1, 1], []],
  'the ids of other jobs': [{ outcome: { ids: ['4', '5', '6', '7'] } }, [1, 1, 1, 1], ['ids']],
  'an unreported chunk': [{ chunk: 2, outcome: FENCED }, [1, 1], ['ghost']],
  "half of a killed producer's bulk": [{ isOrphan: true }, [1, 1], ['torn']],
  "a killed producer's first chunk": [{ chunk: 2, isOrphan: true }, [1, 1], []],
  'a call without an end': [{}, [], ['stuck']],
  'an error after a reset': [{ outcome: RESET, followsCut: true }, [], []],
  'an error without a cause': [{ outcome: RESET }, [], ['noise']],
  'a script that redis-py missed': [{ outcome: { error: 'NoScriptError: ' } }, [], []],
  'a flow that it tore': [{ outcome: { error: 'NoScriptError: ' } }, [1, 1], ['torn']],
  'another error': [{ outcome: { error: 'NOSCRIPT' }, followsCut: true }, [], ['noise']],
};

for (const [title, [call, terms, expected]] of Object.entries(CASES))
  it(`${title}: ${expected.join() || 'accepted'}`, () => {
    const findings = judge({
      calls: [{ id: 'c', size: 4, ...call }],
      queues: [terms.map((term, at) => ({ call: 'c', id: String(at), at: at % 4, term }))],
      crashes: [],
      warnings: [],
    });
    assert.deepEqual(
      Object.keys(findings).filter((kind) => findings[kind].length > 0),
      expected,
    );
  });
