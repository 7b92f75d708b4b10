'use strict';
// Answers the command, which has no client of the queue. Where the store carries no calls, the command puts its request
// into the metadata of an observer (core/cli/feed_request.c).

const { hasCode } = require('../common/error.js');
const { publishable } = require('./report.js');

/** @import { Election } from '../index.js' */
/** @import { Memory } from './memory.js' */

/** In bytes. It shares 4 KiB of metadata with a position. */
const ERROR_MAX = 400;

/**
 * @param {Election} election @param {Memory} memory @param {string} url
 * @param {Record<string, (payload: any) => Promise<any>>} handlers
 */
function answerRequests(election, memory, url, handlers) {
  try {
    for (const [name, handler] of Object.entries(handlers)) election.handle(name, handler);
  } catch (error) {
    if (!hasCode(error, 'UNSUPPORTED')) throw error;
  }
  // Here calls always work, and a listener would make every member fetch a large table.
  if (/^(redis|valkey)(?!s?\+quorum)/i.test(url)) return;
  /** @type {Map<string, object | null>} Null while it runs. They are kept, because a row can vanish and return. */
  const answers = new Map();
  const requests = () =>
    election
      .members()
      .map(({ meta }) => Object(Object(meta).interrexFeedRequest))
      .filter(
        ({ id, to, name }) =>
          typeof id === 'string' && to === election.id && Object.keys(handlers).includes(name),
      );
  election.on('members', async () => {
    for (const { id, name, payload } of requests()) {
      if (answers.has(id)) continue;
      answers.set(id, null);
      try {
        answers.set(id, { result: JSON.stringify((await handlers[name](payload)) ?? null) });
      } catch (error) {
        answers.set(id, { error: publishable(`${Object(error).message}`, ERROR_MAX) });
      }
      memory.shareAnswers(Object.fromEntries(requests().map((it) => [it.id, answers.get(it.id)])));
    }
  });
}

module.exports = { answerRequests };
