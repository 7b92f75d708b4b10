/** How far an application's boot is, for the calls that have to wait for it. */
import { setMaxListeners } from 'node:events';
import type { Logger } from '@nestjs/common';
import { InterrexError } from 'interrex';

const PATIENCE_MS = 10_000;

/** The end of a boot, for those who wait for it. */
export class Beginning {
  private readonly end: Promise<void>;
  private finish!: () => void;
  private impatience: NodeJS.Timeout | undefined;
  /** The bootstrap hooks have all run. */
  isNear = false;
  isOver = false;
  private readonly closing = new AbortController();
  /** Aborts when the application begins to shut down. */
  readonly abandoned: AbortSignal = this.closing.signal;

  constructor(private readonly logger: Logger) {
    this.end = new Promise((resolve) => (this.finish = resolve));
    setMaxListeners(0, this.abandoned);
  }

  abandon(): void {
    this.closing.abort(new InterrexError('the application is shutting down', 'STOPPED'));
    this.over();
  }

  over(): void {
    this.isOver = true;
    this.cancelWarning();
    this.finish();
  }

  /** Rejects with the signal's reason if it aborts first. */
  async wait(signal: AbortSignal | undefined, { warns = true } = {}): Promise<void> {
    if (warns && !this.impatience && !this.isOver) {
      this.impatience = setTimeout(
        () => this.warn(`A call has waited ${PATIENCE_MS / 1000} s`),
        PATIENCE_MS,
      ).unref();
      process.once('beforeExit', this.warnAtExit);
    }
    if (signal === undefined) return this.end;
    signal.throwIfAborted();
    let abort = () => {};
    const aborted = new Promise<never>((_, reject) => {
      abort = () => reject(signal.reason as Error);
      signal.addEventListener('abort', abort, { once: true });
    });
    try {
      await Promise.race([this.end, aborted]);
    } finally {
      signal.removeEventListener('abort', abort);
    }
  }

  /** Makes a call after the boot, for a caller that does not wait for it. */
  defer(what: string, call: () => Promise<unknown>, signal: AbortSignal | undefined): void {
    signal?.throwIfAborted();
    this.logger.log(`${what} finds no other instance, and is sent once this one has started`);
    this.wait(signal, { warns: false })
      .then(call)
      .catch((error: unknown) => {
        if (!signal?.aborted) this.logger.error(`${what} failed after startup: ${String(error)}`);
      });
  }

  /** If nothing else keeps the process alive, it would exit with status 0 and no message. */
  private readonly warnAtExit = () => this.warn('The process exits while a call waits');

  private cancelWarning(): void {
    clearTimeout(this.impatience);
    process.off('beforeExit', this.warnAtExit);
  }

  /** A hook that awaits what begins after it keeps the boot from ending. */
  private warn(what: string): void {
    this.cancelWarning();
    this.logger.warn(
      `${what} for leadership, but the application is not up yet: elections start ` +
        'after bootstrap. A bootstrap hook must not await whenLeader(), whenCaughtUp(), lead() or runOnce(); forRoot must not be loaded lazily.',
    );
  }
}
