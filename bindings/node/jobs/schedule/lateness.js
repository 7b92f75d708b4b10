'use strict';
// How far back a scheduler looks for ticks that no timer of its own has fired.

/** @import { Election, JobRecord } from '../../index.js' */

const GRACE_EXTENSION = Symbol.for('interrex.graceExtension');

/** How old a tick may be, since a wait for a lease does not count. @param {Election} election @param {number} grace @returns {number} */
function extendedGrace(election, grace) {
  return grace + (Reflect.get(election, GRACE_EXTENSION)?.call(election, grace) ?? 0);
}

/** Whether a candidate joined before this leader, and may be waiting with earlier ticks. @param {Election} election */
function hasElder(election) {
  const oldest = election.members().find(({ candidate }) => candidate);
  return oldest !== undefined && oldest.id !== election.id;
}

/** Until when the recorded runs may have kept ticks waiting. @param {JobRecord} record @param {{ attempts?: number }} policy */
function busyUntil(record, { attempts = 1 }) {
  if (record.outcome === 'failed' && attempts > 1) return Infinity; // only the ledger knows if any are left
  const { manual } = record;
  const last = manual && manual.startedAt > (record.startedAt ?? 0) ? manual : record;
  return last.startedAt ? last.startedAt + (last.durationMs ?? Infinity) : 0;
}

module.exports = { GRACE_EXTENSION, busyUntil, extendedGrace, hasElder };
