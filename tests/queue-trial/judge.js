'use strict';
// Judges the record of a trial. It reads no clock and does no I/O.
//
//   order   no job of a former leader follows one of its successor in a queue
//   lost    what a call reported as added exists
//   double  no job exists twice, although none has an id of its own
//   ids     a call returns the ids of its jobs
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

/** `jobs` are those of the call that exist, and `found` is their number without doubles. */
function faultsOf({ size, chunk = size, outcome, isOrphan, followsCut }, jobs, found) {
  const { error, code, added = error ? 0 : size } = outcome ?? { added: 0 };
  const isRefused = REFUSALS.includes(code);
  const hasCause = (followsCut && LOST_CONNECTION.test(error)) || LOST_SCRIPT.test(error);
  return {
    lost: found < added,
    double: jobs.length > found,
    ids: Boolean(outcome?.ids) && jobs.some(({ id, at }) => id !== outcome.ids[at]),
    ghost: isRefused && found > added,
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
    double: [],
    ids: [],
    ghost: [],
    torn: [],
    stuck: [],
    noise: [...crashes, ...warnings.filter((text) => FALSE_WARNING.test(text))],
  };
  const jobsOf = Map.groupBy(queues.flat(), ({ call }) => call);
  for (const call of calls) {
    const jobs = jobsOf.get(call.id) ?? [];
    const found = new Set(jobs.map(({ at }) => at)).size;
    for (const [kind, applies] of Object.entries(faultsOf(call, jobs, found)))
      if (applies) findings[kind].push(JSON.stringify({ ...call, found }).slice(0, 500));
  }
  return findings;
}

module.exports = { judge };
