'use strict';
// A fencing token as one text, `<term>-<incarnation>`: what a resource keeps and compares, in Redis, SQL and HTTP alike.
// Also the error by which a resource refuses one.

const { InterrexError, configError } = require('../common/error.js');
const { shown } = require('../common/values.js');
const { openFrames, runOf } = require('../supervision/current.js');

const TEXT = /^([1-9]\d{0,15})-([0-9a-f]{32})$/;

/** A resource refused to be written: a later leader has written to it already. */
class FencedError extends InterrexError {
  constructor(message, options) {
    super(message, 'FENCED');
    if (options?.cause !== undefined) this.cause = options.cause;
  }
}
Object.defineProperty(FencedError.prototype, 'name', {
  value: 'FencedError',
  configurable: true,
  writable: true,
});

/** The token that a text says, or null. */
function parse(text) {
  const [, term, incarnation] = TEXT.exec(text) ?? [];
  return Number.isSafeInteger(Number(term)) ? { term: Number(term), incarnation } : null;
}

/** The resource cannot tell such a run from the other work of its leadership, until a later one has written. */
function isOfAbandonedRun(token) {
  return [token, ...openFrames().map(({ leadership }) => leadership?.token)].some(
    (it) =>
      it?.term === token.term && it.incarnation === token.incarnation && runOf(it)?.isAbandoned,
  );
}

/** The last text that was checked. A leader prints the same one for each write. */
let checked = '';

/** The text of a token. */
function print(token) {
  if (token === null) {
    throw new InterrexError(
      'there is no fencing token: this member is not the leader',
      'NOT_LEADER',
    );
  }
  const text = `${token?.term}-${token?.incarnation}`;
  if (text !== checked && parse(text) === null) {
    throw configError(
      `the token is ${shown(token)}: it must be the token of a leadership, { term, incarnation }`,
    );
  }
  if (isOfAbandonedRun(token))
    throw new FencedError('the run was aborted, and abandoned after drainLimit');
  if (text !== checked) checked = text;
  return checked;
}

/** A FencedError, if that is what a driver's error tells, in its own words or in those of its cause; else the error itself. */
function refusal(error) {
  for (let at = error, depth = 0; at && depth < 5; at = at.cause ?? at.driverError, depth++) {
    if (at instanceof FencedError) return at;
    // Valkey GLIDE puts a colon after an error's code.
    const [, told] = /\bFENCED:? (.+)/.exec(at.message ?? '') ?? [];
    if (told) return new FencedError(told, { cause: error });
  }
  return error;
}

module.exports = { FencedError, parse, print, refusal };
