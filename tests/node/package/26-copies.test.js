'use strict';
// Several copies of the library in one process (jest.resetModules, a context for each test file): each keeps its word.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const vm = require('node:vm');
const { context, copy } = require('../support/copies.js');
const { run } = require('../support/child.js');
const { freshName, next } = require('../support/elections.js');

/** Errors of every making: by JavaScript, by the native side when it is called, and as an event. */
async function errorsOf(t, { Election, InterrexError }) {
  const election = new Election({ name: freshName(), url: 'memory:' });
  t.after(() => election.stop());
  const away = new Election({ name: freshName(), url: 'redis://127.0.0.1:1' });
  t.after(() => away.stop());
  const event = next(away, 'error');
  away.start();
  const thrown = (fn) => {
    try {
      fn();
    } catch (error) {
      return error;
    }
    assert.fail('it must throw');
  };
  return [
    new InterrexError('text', 'CONFIG'),
    thrown(() => new Election({})),
    thrown(() => new Election({ name: 'copies', url: 'consul://localhost' })),
    await election.resign().catch((error) => error),
    (await event)[0],
  ];
}

it('an error of any copy is an InterrexError to all copies', async (t) => {
  const copies = [copy(), copy(), require('interrex')];
  assert.notEqual(copies[0].InterrexError, copies[1].InterrexError);
  for (const one of copies) {
    for (const error of await errorsOf(t, one)) {
      for (const other of copies) assert.ok(error instanceof other.InterrexError, error.message);
      assert.equal(error.constructor, one.InterrexError);
    }
  }
});

it('nothing else is one, and a class derived from it has its own instances alone', () => {
  const { InterrexError } = copy();
  for (const value of [null, undefined, 'text', {}, new Error('x'), { code: 'CONFIG' }, () => {}])
    assert.equal(value instanceof InterrexError, false);
  class Mine extends InterrexError {}
  assert.ok(new Mine('text', 'CONFIG') instanceof InterrexError);
  assert.ok(new Mine('text', 'CONFIG') instanceof Mine);
  assert.equal(new InterrexError('text', 'CONFIG') instanceof Mine, false);
});

it("in a context of its own errors are that context's errors", async (t) => {
  const sandbox = context();
  const inside = copy(sandbox);
  copy(context()); // which must not change what the other one throws
  const { Error: ItsError, TypeError: ItsTypeError } = vm.runInContext(
    '({ Error, TypeError })',
    sandbox,
  );
  for (const error of await errorsOf(t, inside)) {
    assert.ok(error instanceof ItsError, error.message);
    assert.ok(error instanceof inside.InterrexError, error.message);
    assert.ok(error instanceof require('interrex').InterrexError, error.message);
  }
  const election = new inside.Election({ name: freshName(), url: 'memory:' });
  await election.start();
  await election.whenLeader();
  for (const mistake of [
    () => election.isLeader('soon'),
    () => election.lead('text'),
    () => election.publish(undefined),
    () => election.send('nobody', 1),
    () => election.transfer(7),
  ]) {
    await assert.rejects(
      async () => mistake(),
      (error) => error instanceof ItsTypeError,
    );
  }
  assert.equal((await election.publish({ a: 1 })).version.index > 0, true);
  await election.stop();
});

it('many copies add one listener to the process, and a leader of any copy is released at exit', async (t) => {
  const child = run(
    t,
    `const { copy } = require('./tests/node/support/copies.js');
     process.on('warning', ({ name }) => console.log('warning', name));
     const elections = [];
     (async () => {
       for (let i = 0; i < 15; i++) {
         elections.push(new (copy().Election)({ name: 'exit-' + i, url: 'memory:' }));
         await elections[i].start();
         await elections[i].whenLeader();
       }
       console.log('leading', elections.filter((election) => election.isLeader()).length);
       process.once('exit', () => console.log('at exit', elections.filter((election) => election.isLeader()).length));
       process.exit(0);
     })();`,
  );
  const { lines, errors, code } = await child.ended();
  assert.equal(code, 0, errors);
  assert.deepEqual(lines, ['leading 15', 'at exit 0']);
});
