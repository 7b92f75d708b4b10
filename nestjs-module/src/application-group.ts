/** A group whose application may still be booting, or already be shutting down, when it makes a call. */
import {
  type AskOptions,
  current,
  type Election,
  type ElectionOptions,
  type Json,
  type Key,
  Partitions,
  type PartitionsOptions,
} from 'interrex';
import type { Beginning } from './application-election.js';
import type { Partition } from './group.js';
import { LateCaller } from './late-caller.js';

const ASK_OWNER = Symbol.for('interrex.askOwner');
/** The message of `refreshKeys()`. */
const REFRESH = 'interrex:refresh-keys';

export class ApplicationGroup extends Partitions<Partition> {
  readonly #beginning: Beginning;
  readonly #lateCaller: LateCaller;
  #started: Promise<unknown> | undefined;

  constructor(options: PartitionsOptions, beginning: Beginning) {
    super(options);
    this.#beginning = beginning;
    this.#lateCaller = new LateCaller(options as ElectionOptions<Json, string>);
  }

  override start(): Promise<void> {
    const started = super.start();
    const failed = new Promise((resolve) => this.once('error', resolve));
    this.#started ??= Promise.race([started, failed]).catch(() => {});
    return started;
  }

  override async ask<Answer>(
    key: Key,
    name: string,
    payload?: unknown,
    options: AskOptions = {},
  ): Promise<Answer> {
    if (!this.#beginning.isOver) await this.#beginning.wait(options?.signal);
    // The group stays reachable for work that is still draining here.
    if (!this.#beginning.isAbandoned || current()?.partition !== undefined)
      return super.ask(key, name, payload, options);
    this.partitionOf(key); // refuses what is no key
    return this.#lateCaller.call((observer: Election) => {
      const ask = Reflect.get(observer, ASK_OWNER) as (...call: unknown[]) => Promise<Answer>;
      return ask.call(observer, { key: String(key) }, name, payload, options);
    });
  }

  /** Before the start there is nobody to tell, so a bootstrap hook need not wait for it. */
  override async refreshKeys(): Promise<void> {
    if (this.#beginning.isAbandoned)
      return this.#lateCaller.call((observer) => observer.send('all', REFRESH));
    if (!this.#beginning.isNear) return;
    if (!this.#beginning.isOver) await this.#beginning.wait(undefined);
    await this.#started;
    return super.refreshKeys();
  }
}
