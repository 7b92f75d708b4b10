'use strict';
// The application's side of host: its network, its persister and its list of voters. It hands bytes over and reports what
// came of it; when to send and when to save is the core's to say.

const { argumentError } = require('../common/arguments.js');
const { configError } = require('../common/error.js');
const { asText } = require('../common/settings.js');
const { shown } = require('../common/values.js');

const SUSPECT_FAILURES = 10;

const isHost = (url) => /^host:/i.test(url ?? '');
const fitsUrl = (name) => typeof name === 'string' && /^[^,?&#]+$/.test(name);

// Packets need somebody who carries them, and nobody else has any.
function checkTransport({ transport }, url) {
  const refuse = (text) => {
    throw configError(text, 'transport');
  };
  if (!isHost(url)) {
    if (transport === undefined) return;
    refuse('transport requires a url that begins with host:, as in host:a,b,c?self=a');
  }
  if (typeof transport?.send !== 'function')
    refuse(
      `transport is ${shown(transport)}: a url that begins with host: needs an object with the method send(to, bytes)`,
    );
  const { persist, restore } = transport;
  if (persist === undefined && restore === undefined) return;
  if (typeof persist !== 'function' || typeof restore !== 'function')
    refuse('transport must have both of the methods persist(state) and restore(), or neither');
}

/** The URL with the option `voters` written into it. Without `self` there, this process is called by its label. */
function withVoters({ voters, label }, url) {
  if (voters === undefined) return url;
  const refuse = (rule) => {
    throw configError(`voters is ${shown(voters)}: ${rule}`, 'voters');
  };
  const bare = /^host:(?:\?(.*))?$/i.exec(url ?? asText(process.env.INTERREX_URL) ?? '');
  if (bare === null) refuse('it requires a host: url that lists no voters, as in host:?self=a');
  if (!Array.isArray(voters) || !voters.every(fitsUrl))
    refuse('it must be an array of names without any of , ? & #');
  const query = bare[1] ? bare[1].split('&') : [];
  if (!query.some((part) => part.startsWith('self='))) {
    if (!fitsUrl(label)) refuse('this process needs a name, too: give a label, or host:?self=a');
    query.push(`self=${label}`);
  }
  return `host:${voters}?${query.join('&')}`;
}

class Carrier {
  #handle;
  #transport;
  #failures = 0; // before the first send that worked
  /** Until the saved state is back, this voter must answer nobody. */
  awaitsState;

  constructor(handle, transport) {
    this.#handle = handle;
    this.#transport = transport;
    this.awaitsState = transport?.restore !== undefined;
  }

  receive(from, bytes) {
    if (typeof from !== 'string' || !(bytes instanceof Uint8Array))
      throw argumentError('receive() takes the name of a member and a Uint8Array');
    if (!this.awaitsState) this.#handle.receive(from, bytes);
  }

  async carry({ to, data }) {
    try {
      await this.#transport.send(to, data);
      this.#failures = Infinity;
    } catch (error) {
      // It is lost on its way, which an election lives with. But a send that never works is a mistake.
      if (++this.#failures === SUSPECT_FAILURES)
        process.emitWarning(
          `interrex: transport.send() has failed every time so far: ${error?.message ?? shown(error)}`,
        );
    }
  }

  setVoters(names) {
    if (!Array.isArray(names) || !names.every((name) => /^[^,]+$/.test(name)))
      throw argumentError('setVoters() takes an array of names');
    this.#handle.setVoters(names.join());
  }

  changeVoter(method, name) {
    if (typeof name !== 'string') throw argumentError(`${method}() takes a name`);
    this.#handle[method](name);
  }

  /** Hands the saved state to the core and calls `begin` in the same turn, unless that start is no longer wanted. */
  async restore(isWanted, begin) {
    const state = (await this.#transport.restore()) ?? new Uint8Array();
    if (!isWanted()) return;
    if (!(state instanceof Uint8Array))
      throw configError(
        'transport.restore() must return the Uint8Array that persist() received, or null',
        'transport',
      );
    this.#handle.restore(state);
    this.awaitsState = false;
    begin();
  }

  async persist({ data }) {
    let failure = null;
    try {
      await this.#transport.persist(data);
    } catch (error) {
      failure = String(error?.message ?? shown(error));
    }
    this.#handle.persisted(failure);
  }
}

module.exports = { Carrier, checkTransport, withVoters };
