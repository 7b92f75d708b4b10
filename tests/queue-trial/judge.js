'use strict';
// Judges the record of a trial. It reads no clock and does no I/O.
//
//   order   no job of a former leader follows one of its successor in a queue
//   lost    what a call reported as added exists
//   ghost   what the fence or the view refused does not exist
//   torn    a bulk, a chunk or a flow exists as a whole or not at all
//   stuck   every call ends, unless its producer was killed
//   noise   no producer crashes, gives a false warning, or fails a call without a cause

const REFUSALS = ['FENCED', 'NOT_LEADER'];
const LOST_CONNECTION =
  /connection|ECONNRE|EPIPE|socket|shutting down|starting up|LOADING|Command aborted/i;
/** After NOSCRIPT, redis-py loads a script and calls it in two steps. Redis may forget it again in between, as for a plain queue. */
const LOST_SCRIPT = /^NoScriptError:/;
/** All producers have the same queues, and no store loses data. */
const FALSE_WARNING = /lacks|has no fenced|register/;

function misplaced(jobs) {
  let highest = 0;
  return jobs.flatMap(({ call, term }) => {
    if (!(term >= highest)) return `a job of ${call} has term ${term}, after term ${highest}`;
    highest = term;
    return [];
  });
}

/** `found` is the number of the call's jobs that exist. */
function faultsOf({ size, chunk = size, outcome, isOrphan, wasCut, followsCut }, found) {
  const { error, code, added = error ? 0 : size } = outcome ?? { added: 0 };
  const isRefused = REFUSALS.includes(code);
  const hasCause = (followsCut && LOST_CONNECTION.test(error)) || LOST_SCRIPT.test(error);
  return {
    lost: found < added,
    // A client repeats a call whose reply was cut off, and the repetition alone may be refused.
    ghost: isRefused && found > added + (wasCut ? chunk : 0),
    torn: found !== size && found % chunk !== 0,
    stuck: !outcome && !isOrphan,
    noise: Boolean(error) && !isRefused && !hasCause,
  };
}

/** `queues` has the jobs of each queue in the order of their arrival. */
function judge({ calls, queues, crashes, warnings }) {
  const findings = {
    order: [...new Set(queues.flatMap(misplaced))],
    lost: [],
    ghost: [],
    torn: [],
    stuck: [],
    noise: [...crashes, ...warnings.filter((text) => FALSE_WARNING.test(text))],
  };
  const jobsOf = new Map(calls.map(({ id }) => [id, new Set()]));
  for (const { call, at } of queues.flat()) jobsOf.get(call).add(at);
  for (const call of calls) {
    const found = jobsOf.get(call.id).size;
    for (const [kind, applies] of Object.entries(faultsOf(call, found)))
      if (applies) findings[kind].push(JSON.stringify({ ...call, found }));
  }
  return findings;
}

module.exports = { judge };
