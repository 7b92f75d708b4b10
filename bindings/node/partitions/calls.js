'use strict';
// Calls to a key's owner. The core routes them over the group's election; here each becomes work of its partition.

const native = require('../native/native.js');
const { argumentError, checkName } = require('../common/arguments.js');
const { ASK_OWNER } = require('../calls/ask.js');
const { SOURCE, openFrames } = require('../supervision/current.js');
const { isKey } = require('../keys/listing.js');
const { shown } = require('../common/values.js');
const { WORK } = require('../supervision/work.js');
const { OpenCalls } = require('./open-calls.js');

/** @import { Call, Work } from '../calls/handlers.js' */
/** @import { AskOptions } from '../index.js' */
/** @import { Group as Parts, Keys } from '../keys/keys.js' */
/** @import { Slot } from './slot.js' */
/** @typedef {Parts & { keys: Keys }} Group */

const [RUN, WAIT, DECLINE, REFUSE] = [0, 1, 2, 3]; // irx_admission

/** @param {Group} group @param {unknown} key @param {string} name @param {unknown} payload @param {AskOptions} options */
async function askOwner({ slots, election }, key, name, payload, options) {
  if (!isKey(key))
    throw argumentError(`the key is ${shown(key)}: it must be a string or an integer`);
  const text = String(key);
  checkName('the key', text);
  const where = { key: text, within: withinOf(slots) };
  return Reflect.get(election, ASK_OWNER).call(election, where, name, payload, options);
}

/** 1 + the index of the partition whose work the caller is, or 0. @param {Map<number, Slot>} slots */
function withinOf(slots) {
  for (const { leadership } of openFrames()) {
    const source = leadership && Reflect.get(leadership, SOURCE);
    const index = Number(source?.split('/')[1]); // see Partitions
    if (source && source === Reflect.get(slots.get(index)?.election ?? {}, SOURCE))
      return index + 1;
  }
  return 0;
}

/** Null if the call is for the partition's next owner. @param {Group} group @param {Call} call @param {AbortController} controller @returns {Promise<Work | null>} */
async function beginCall({ list, slots, keys }, call, { signal }) {
  const { key, isNested } = call;
  const index = list.indexOfKey(key);
  const slot = slots.get(index);
  const leadership = slot?.leadership;
  if (!leadership) return null;
  const { draining } = leadership;
  const work = Reflect.get(slot.election, WORK);
  const release = work.hold(leadership);
  const starting = release && keys.whenStarted(index, key, [signal, draining]);
  if (starting) await starting;
  const open = OpenCalls.of(leadership);
  const isDraining = !release || draining.aborted;
  const admit = () => native.drainAdmit(keys.stateOf(index, key), isNested, !!release, open.isOpen);
  let verdict = RUN;
  while (isDraining && (verdict = signal.aborted ? DECLINE : admit()) === WAIT)
    await keys.whenStartedInDrain(index, key, signal);
  if (verdict === DECLINE) return (release?.(), null);
  let refusal = keys.refusalOf(index, key);
  if (verdict === REFUSE)
    refusal ??= `the task of key ${shown(key)} is not running, and its partition is draining`;
  if (refusal) return { leadership, refusal, end: () => release?.() };
  const tasks = keys.tasksOf(index, key);
  const ends = [...tasks.map((task) => task.use()), release ?? work.hold(leadership, true)];
  if (!isDraining || open.isOpen) ends.push(open.add(call));
  const details = { key, partition: list.at(index) };
  return {
    leadership,
    details,
    listedKey: tasks[0]?.key,
    end: () => ends.forEach((end) => end?.()),
  };
}

module.exports = { askOwner, beginCall };
