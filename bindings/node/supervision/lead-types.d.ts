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
