'use strict';
// Metrics for Prometheus and OpenTelemetry. Which there are, and what each of them says, is the core's; this file only
// hands it over whenever somebody collects. It covers all elections of the process that are started, now and later.

const native = require('./native/native.js');
const { configError } = require('./common/error.js');

/** What the core tells at this moment. All metrics of a collection are asked for one after another, and share it. */
let samples = null;
function samplesOf({ name }) {
  if (!samples) {
    samples = native.samples();
    queueMicrotask(() => (samples = null));
  }
  return samples[name] ?? [];
}

function promClient() {
  try {
    return require('prom-client');
  } catch (error) {
    if (error.code !== 'MODULE_NOT_FOUND') throw error;
    throw configError('Prometheus metrics need the package prom-client: npm install prom-client');
  }
}

function prometheus(registry = promClient().register) {
  if (typeof registry?.registerMetric !== 'function')
    throw configError(
      'prometheus() takes a prom-client Registry, or no argument for the default registry',
    );
  const { Counter, Gauge } = promClient();
  // Before version 13, prom-client never calls collect(), and so would export no values.
  if (!new Gauge({ name: 'probe', help: 'probe', registers: [] }).get().then)
    throw configError('Prometheus metrics need prom-client 13 or newer: npm install prom-client');
  for (const metric of native.metrics()) {
    const { name, help, kind, label, secondLabel } = metric;
    if (registry.getSingleMetric(name)?.interrex) continue; // registered before
    const add = kind === 'counter' ? 'inc' : 'set';
    const made = new (kind === 'counter' ? Counter : Gauge)({
      ...{ name, help, registers: [registry] },
      labelNames: ['name', label, secondLabel].filter(Boolean),
      aggregator: kind === 'counter' ? 'sum' : 'max',
      collect() {
        this.reset();
        for (const { labels, value } of samplesOf(metric)) this[add](labels, value);
      },
    });
    Object.defineProperty(made, 'interrex', { value: true });
  }
}

/** The SDK repeats the last value of a series that is left out, so a gauge that has gone is set to 0. */
function observerOf(metric, instrument) {
  // A stopped election is not disconnected.
  const endsWithZero = metric.kind !== 'counter' && metric.name !== 'interrex_connected';
  let known = new Map();
  return (result) => {
    const present = new Map(samplesOf(metric).map((it) => [JSON.stringify(it.labels), it]));
    for (const [key, { labels }] of known)
      if (endsWithZero && !present.has(key)) result.observe(instrument, 0, labels);
    for (const { labels, value } of present.values()) result.observe(instrument, value, labels);
    known = present;
  };
}

function openTelemetry(meter) {
  if (typeof meter?.addBatchObservableCallback !== 'function')
    throw configError('openTelemetry() takes a Meter of @opentelemetry/api');
  const instruments = new Map();
  for (const metric of native.metrics()) {
    const { name, help: description, kind } = metric;
    const create = kind === 'counter' ? 'createObservableCounter' : 'createObservableGauge';
    const unit = name.includes('_seconds') ? 's' : '';
    instruments.set(metric, meter[create](name, { description, unit }));
  }
  const observers = [...instruments].map(([metric, instrument]) => observerOf(metric, instrument));
  meter.addBatchObservableCallback(
    (result) => observers.forEach((observe) => observe(result)),
    [...instruments.values()],
  );
}

module.exports = { prometheus, openTelemetry };
