import type { Histogram } from './histogram.ts';
import type { MetricsSource } from './source.ts';

export type Labels = Readonly<Record<string, string>>;

/** One value of a metric. */
export interface Sample<V> {
  readonly labels: Labels;
  readonly value: V;
}

/** Receives each duration of a histogram as it is recorded. */
export type DurationRecorder = (labels: Labels, ms: number) => void;

interface Description {
  /** With its unit, and for a counter with `_total`. */
  readonly name: string;
  readonly help: string;
}

export interface NumberMetric extends Description {
  readonly type: 'counter' | 'gauge';
  readonly read: (source: MetricsSource) => readonly Sample<number>[];
}

export interface HistogramMetric extends Description {
  readonly type: 'histogram';
  readonly read: (source: MetricsSource) => readonly Sample<Histogram>[];
  /** Calls `record` for all later durations. The returned function ends that. */
  readonly listen: (source: MetricsSource, record: DurationRecorder) => () => void;
}

export type Metric = NumberMetric | HistogramMetric;

const noLabels: Labels = {};

/** The samples of a metric without labels; none while its value is unknown. */
export const single = <V>(value: V | undefined): readonly Sample<V>[] =>
  value === undefined ? [] : [{ labels: noLabels, value }];

/** The samples of a metric with one label. */
export const each = (label: string, values: Iterable<readonly [string, number]>): readonly Sample<number>[] =>
  Array.from(values, ([key, value]) => ({ labels: { [label]: key }, value }));
