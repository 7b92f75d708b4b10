'use strict';
// The answer to the core's question who connects, by the function that the application gave. When it is asked, and what
// comes of no answer, is the core's to say.

const { asNumber } = require('../common/settings.js');
const { shown } = require('../common/values.js');

const isText = (value) => typeof value === 'string' && !value.includes('\0');

function checkAnswer(answer) {
  const { username, password, expiresInMs: given = 0 } = answer ?? {};
  const expiresInMs = asNumber(given);
  if (!isText(password) || !(username === undefined || isText(username)))
    throw new TypeError('it must return { username, password, expiresInMs }; password is required');
  if (typeof expiresInMs !== 'number' || !(expiresInMs >= 0))
    throw new TypeError(`expiresInMs is ${shown(expiresInMs)}: it must be 0 or more`);
  return [username ?? null, password, expiresInMs];
}

/** Asks the application, and tells the core what it says. */
async function logIn(handle, credentials) {
  try {
    handle.logIn(...checkAnswer(await credentials()));
  } catch (error) {
    handle.loginFailed(String(error?.message ?? error));
  }
}

module.exports = { logIn };
