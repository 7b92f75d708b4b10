'use strict';
// What members say to one another, as JSON: their meta, messages, the published value. It turns values into bytes for
// the core and the core's bytes into values; who may send, and who leads, is the core's to say.

const { argumentError } = require('../common/arguments.js');
const { HOLDS, WRITE, noteAwareness, progressOfCaller } = require('../supervision/current.js');
const { InterrexError } = require('../common/error.js');
const { encode, encodeMeta, decode } = require('../common/json.js');

const AUDIENCES = ['leader', 'followers', 'all'];

// A mistake in the address is the program's; a member that has left is not.
function checkAddress(to) {
  if (AUDIENCES.includes(to) || (typeof to === 'string' && /^[0-9a-f]{32}$/i.test(to))) return;
  const isText = typeof to === 'string';
  const shown = isText ? JSON.stringify(to) : `a value of type ${typeof to}`;
  throw argumentError(
    `send() takes 'leader', 'followers', 'all' or the id of a member (32 hex digits), not ${shown}`,
    isText ? 'ERR_INVALID_ARG_VALUE' : 'ERR_INVALID_ARG_TYPE',
  );
}

// The core's refusal of a message, told for the address it had.
function retell(error, to) {
  if (error.code === 'NO_MEMBER') {
    error.message =
      to === 'leader'
        ? 'cannot send to the leader: no leader is known'
        : `no member of this election has the id ${to}`;
  } else if (error.code === 'STATE') {
    error.message =
      to === 'leader'
        ? 'this member is the leader, and cannot send a message to itself'
        : 'this is the id of the sender: a member cannot send a message to itself';
  } else if (error.code === 'UNSUPPORTED') {
    error.message =
      'this backend does not support messages: send them over the transport that host: uses';
  }
  return error;
}

// The value of these bytes; null where there are none, or where they are something else than JSON.
function valueOf(bytes) {
  if (bytes === null || bytes.length === 0) return null;
  try {
    return decode(bytes);
  } catch {
    return null;
  }
}

class Conversation {
  #handle;
  #meta; // bytes: a copy that nobody can change behind our back
  #requests;

  constructor(handle, meta, requests) {
    this.#requests = requests;
    this.#handle = handle;
    this.#meta = meta;
  }

  get meta() {
    return valueOf(this.#meta);
  }

  /** `running`: there is a store to write it to, and something to wait for. */
  setMeta(value, running) {
    return this.#requests.begin(
      () => encodeMeta(value),
      (bytes) => {
        const ticket = this.#handle.setMeta(bytes, running);
        this.#meta = bytes;
        return ticket;
      },
    );
  }

  send(to, value) {
    return this.#requests.begin(
      () => (checkAddress(to), encode('message', value, this.#handle.messageMax())),
      (bytes) => {
        try {
          return this.#handle.send(to, bytes);
        } catch (error) {
          throw retell(error, to);
        }
      },
    );
  }

  get value() {
    return valueOf(this.#handle.value());
  }

  /** The value belongs to `leadership`, or without one to whichever this member has now. */
  publish(value, leadership) {
    const progress = progressOfCaller();
    return this.#requests.begin(
      () => encode('value', value),
      (bytes) => {
        const term = leadership?.term ?? 0;
        if (!leadership || leadership.check() || leadership[HOLDS]?.())
          return this.#handle.publish(bytes, term);
        noteAwareness();
        const message = `cannot publish: this work was aborted, or its leadership of term ${term} is over`;
        throw new InterrexError(message, 'NOT_LEADER');
      },
      ({ version }) => {
        progress(WRITE);
        leadership?.progress(WRITE);
        return { version };
      },
    );
  }

  /** False too for a member that joined after the table was last read. */
  knows(id) {
    return this.#handle.members().some((member) => member.id === id);
  }

  /** Resolves once the member table was read, or could not be. */
  refreshMembers() {
    const ask = () => this.#handle.refreshMembers();
    return this.#requests.begin(() => null, ask).catch(() => {});
  }

  members() {
    const members = this.#handle.members();
    for (const member of members) member.meta = valueOf(member.meta);
    return members;
  }

  /** A leader as the core names it, with what it says of itself. */
  introduce(leader) {
    if (leader !== null) leader.meta = valueOf(this.#handle.metaOf(leader.id));
    return leader;
  }

  /** What a message or value event is emitted with; an InterrexError of the code FOREIGN where its bytes are no JSON. */
  read({ kind, data, from, fromLeader, version }) {
    try {
      const value = decode(data);
      return kind === 'message' ? { data: value, from, fromLeader } : { version, value };
    } catch (error) {
      const what =
        kind === 'message'
          ? `the message from ${from}`
          : `the published value ${version.term}.${version.index}`;
      return new InterrexError(
        `${what} is not valid JSON (${data.length} bytes: ${error.message}): it is dropped`,
        'FOREIGN',
      );
    }
  }
}

module.exports = { Conversation };
