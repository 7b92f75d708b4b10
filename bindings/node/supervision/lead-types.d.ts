export interface RunOptions {
  /**
   * Milliseconds. A call that reports no progress for this long is reported with the code `TIMEOUT`, aborted by its
   * leadership's signals, and restarted. If it does not return, the member gives the work up. Default: no limit.
   */
  progressTimeout?: number | string | undefined;
}

export interface LeadOptions<Text = never> extends RunOptions {
  /** Cancels the call: leadership is given up (unless `keep`), and lead() rejects once the function has settled. */
  signal?: AbortSignal | undefined;
  /** Keep leadership when the function settles. Default false: resign. */
  keep?: boolean | Text | undefined;
}

/** How work is supervised. Times are in milliseconds. */
export interface SupervisionOptions {
  /** The delay before the first restart. It doubles with each consecutive failure. Default 250. */
  restartDelay?: number | string | undefined;
  /** The longest delay. Default 10,000, or `restartDelay` if that is longer. */
  maxRestartDelay?: number | string | undefined;
  /**
   * Hand over after this many consecutive failures, if another instance has the work: between two jobs, and at most once a minute.
   * Default 5; `Infinity` never resigns.
   * Two or more suffice once they have taken this many times 30 s without progress, whatever `resetAfter` is.
   */
  resignAfter?: number | string | undefined;
  /** A run that lasts this long resets the failure count and the delay; a poll's pass must still make progress then. Default 60,000. */
  resetAfter?: number | string | undefined;
  /**
   * A run without progress for this long is aborted and restarted; if it does not return, the instance gives the work up.
   * `leadership.progress()`, a publish and a fenced add count as progress. Default: five minutes for a poll, otherwise no limit.
   */
  progressTimeout?: number | string | undefined;
}
