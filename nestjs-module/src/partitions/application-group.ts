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
import { ofElection } from 'interrex/internal';
import type { Beginning } from '../election/beginning.js';
import type { Partition } from './group.js';
import { Observer } from '../election/observer.js';

export class ApplicationGroup extends Partitions<Partition> {
  readonly #beginning: Beginning;
  readonly #observer: Observer;
  #started: Promise<unknown> | undefined;

  constructor(options: PartitionsOptions, beginning: Beginning) {
    super(options);
    this.#beginning = beginning;
    this.#observer = new Observer(options as ElectionOptions<Json, string>, beginning);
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
    const observed = (observer: Election) => {
      this.partitionOf(key); // refuses what is no key
      return ofElection(observer).askOwner<Answer>(String(key), name, payload, options);
    };
    // The group stays reachable only for as long as work is draining here.
    if (this.#beginning.abandoned.aborted && current()?.partition === undefined)
      return this.#observer.late(observed);
    return this.#observer.call(options, () => super.ask(key, name, payload, options), observed);
  }

  /** Before the start there is nobody to tell, so a bootstrap hook need not wait for it. */
  override async refreshKeys(): Promise<void> {
    if (this.#beginning.abandoned.aborted)
      return this.#observer.late((observer) => ofElection(observer).refreshKeys());
    if (!this.#beginning.isNear) return;
    if (!this.#beginning.isOver) await this.#beginning.wait(undefined);
    await this.#started;
    return super.refreshKeys();
  }
}
