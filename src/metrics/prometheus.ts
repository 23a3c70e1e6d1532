// biome-ignore-all lint/complexity/noArguments: surplus arguments get a warning, and must not be declared.

import { wrongType } from '../errors.ts';
import { warnOfSurplus } from '../platform/index.ts';
import { catalogue, commonLabels, isOfCluster } from './catalogue.ts';
import { bucketSeconds, type Histogram } from './histogram.ts';
import { liveSources } from './live-sources.ts';
import type { Labels, Metric } from './metric.ts';

/** A registry of prom-client 15. */
export interface MetricsRegister {
  readonly contentType: string;
  /** Returns the metric with this name, or undefined. */
  getSingleMetric(name: string): unknown;
  /** Adds a metric. */
  registerMetric(metric: { get(): Promise<unknown>; reset(): void }): void;
}

/**
 * Adds the metrics of Holdfast to a registry of prom-client. They include all nodes and clients of this process, also
 * those that are opened later, so one call is enough; further calls change nothing.
 *
 * @example
 * ```ts
 * import { registerMetrics } from 'holdfast/prometheus';
 * import { register } from 'prom-client';
 *
 * registerMetrics(register);
 * ```
 * @throws Synchronously: a TypeError if `register` is not a registry, or has other metrics with these names.
 */
export function registerMetrics(register: MetricsRegister): void {
  if (typeof register?.registerMetric !== 'function' || typeof register.getSingleMetric !== 'function') {
    throw wrongType('registerMetrics(register): register must be a registry of prom-client, such as its "register"');
  }
  warnOfSurplus('registerMetrics', arguments, 1, 'names are fixed; for labels, call setDefaultLabels on the registry');
  const missing = catalogue.filter(({ name }) => {
    const known = register.getSingleMetric(name);
    if (known === undefined || known instanceof RegisteredMetric) return known === undefined;
    const text = `the registry has another metric ${name}, perhaps from a second copy of holdfast in this process`;
    throw wrongType(`registerMetrics(register): ${text}; use another registry`);
  });
  for (const metric of missing) register.registerMetric(new RegisteredMetric(metric, register));
}

interface RegisteredValue {
  readonly labels: Readonly<Record<string, string | number>>;
  readonly value: number;
  /** Absent: the name of the metric. */
  readonly metricName?: string;
}

/** What prom-client expects of a metric. */
class RegisteredMetric {
  readonly name: string;
  readonly help: string;
  readonly type: Metric['type'];
  /** How prom-client combines the values of several processes of node:cluster. */
  readonly aggregator: 'sum' | 'max';
  readonly #metric: Metric;
  readonly #register: MetricsRegister;

  constructor(metric: Metric, register: MetricsRegister) {
    this.name = metric.name;
    this.help = metric.help;
    this.type = metric.type;
    this.aggregator = isOfCluster(metric) ? 'max' : 'sum';
    this.#metric = metric;
    this.#register = register;
  }

  async get(): Promise<object> {
    const { help, type, aggregator } = this;
    const metric = this.#metric;
    // For OpenMetrics, prom-client itself adds `_total` to the values of counters.
    const isOpen = this.#register.contentType.startsWith('application/openmetrics-text');
    const name = isOpen && type === 'counter' ? metric.name.replace(/_total$/, '') : metric.name;
    const values = liveSources().flatMap((source): readonly RegisteredValue[] => {
      const common = commonLabels(source);
      if (metric.type !== 'histogram') {
        return metric.read(source).map(({ labels, value }) => ({ labels: { ...common, ...labels }, value }));
      }
      return metric.read(source).flatMap(({ labels, value }) => histogramValues(name, { ...common, ...labels }, value));
    });
    return { name, help, type, aggregator, values };
  }

  /** The counters belong to the nodes and clients, so they continue. */
  reset(): void {}
}

function histogramValues(name: string, labels: Labels, histogram: Histogram): readonly RegisteredValue[] {
  const { cumulative, sumSeconds } = histogram;
  return [
    ...cumulative.map((value, at) => ({
      labels: { ...labels, le: bucketSeconds[at] ?? '+Inf' },
      value,
      metricName: `${name}_bucket`,
    })),
    { labels, value: sumSeconds, metricName: `${name}_sum` },
    { labels, value: cumulative.at(-1) ?? 0, metricName: `${name}_count` },
  ];
}
