'use strict';
// Explains the errors of a Redis that is not set up for a fenced queue.

/** @type {[refusal: RegExp, advice: string][]} */
const ADVICE = [
  [
    /\b(CROSSSLOT|MOVED \d+)\b|belong to the same slot/,
    "The Redis is in cluster mode, so the queue needs a hash tag, such as prefix: '{bull}'. It also needs its own connection " +
      "settings, and with several shards a cluster client: the election's redis+cluster:// URL does not apply to it",
  ],
  [
    /has no permissions|user executing the script can't/,
    "Beside what the queue needs, the fence needs the commands EVAL, GET, SET, HGET, HSET, HDEL and PEXPIRE, and the keys that begin with { and the queue's prefix. ACL LOG shows what was refused",
  ],
];

/** Adds the advice to the error itself, so that its class stays. @template T @param {T} error @returns {T} */
function withAdvice(error) {
  const { message, stack } = Object(error);
  const advice = ADVICE.find(([refusal]) => refusal.test(message))?.[1];
  if (!advice || message.includes(advice)) return error;
  const advised = `${message.replace(/\.\s*$/, '')}. ${advice}`;
  Object.assign(Object(error), { message: advised, stack: stack?.replace(message, advised) });
  return error;
}

module.exports = { withAdvice };
