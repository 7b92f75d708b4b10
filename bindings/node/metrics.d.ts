/** A `Registry` from any copy of prom-client. */
export interface Registry {
  registerMetric(metric: any): void;
  getSingleMetric(name: string): any;
}

/** A `Meter` of `@opentelemetry/api`. */
export interface Meter {
  createObservableCounter(name: string, options?: any): any;
  createObservableGauge(name: string, options?: any): any;
  addBatchObservableCallback(callback: (result: any) => void, observables: any[]): void;
}

/**
 * Adds the metrics of this process's elections to a prom-client registry, or to the default one. Each scrape covers
 * every running election. A second call has no effect.
 *
 * @throws `InterrexError` with the code `CONFIG` if prom-client is not installed
 */
export function prometheus(registry?: Registry): void;

/** Adds the same metrics to an OpenTelemetry meter, under the same names. Call it once for each meter. */
export function openTelemetry(meter: Meter): void;
