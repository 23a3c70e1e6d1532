import type { Meter, ObservableResult } from '@opentelemetry/api';
import { catalogue, commonLabels } from './catalogue.ts';
import { bucketSeconds } from './histogram.ts';
import type { HistogramMetric, Metric, NumberMetric, Sample } from './metric.ts';
import type { MetricsSource } from './source.ts';

/** Creates an instrument for each metric of a node or client. The returned function ends the export. */
export function exportMetrics(source: MetricsSource, meter: Meter): () => void {
  const ends = catalogue.map((metric) => {
    if (metric.type === 'histogram') return record(metric, source, meter);
    return metric.type === 'counter' ? observeCounter(metric, source, meter) : observeGauge(metric, source, meter);
  });
  return () => {
    for (const end of ends) end();
  };
}

/**
 * Prometheus and the OpenTelemetry Collector make the same name again: they replace the dots, and add the unit and
 * `_total`.
 */
export function instrumentName({ name }: Pick<Metric, 'name'>): { readonly name: string; readonly unit: string } {
  const [, group = '', rest = ''] = /^holdfast_(node_|cluster_)?(.*?)(?:_total)?$/.exec(name) ?? [];
  const unit = rest.endsWith('_seconds') ? 's' : rest.endsWith('_bytes') ? 'By' : '';
  const short = unit === '' ? rest : rest.replace(/_[a-z]+$/, '');
  return { name: `holdfast.${group.replace('_', '.')}${short}`, unit };
}

function observeCounter(metric: NumberMetric, source: MetricsSource, meter: Meter): () => void {
  const { name, unit } = instrumentName(metric);
  const counter = meter.createObservableCounter(name, { unit, description: metric.help });
  const read = (result: ObservableResult): void => {
    for (const { labels, value } of samplesOf(metric, source)) result.observe(value, labels);
  };
  counter.addCallback(read);
  return () => counter.removeCallback(read);
}

/**
 * The SDK repeats the last value of a series that is no longer observed, so a former leader would lead for ever. Therefore
 * a series that is gone gets a last value of 0, also after the end of the export.
 */
function observeGauge(metric: NumberMetric, source: MetricsSource, meter: Meter): () => void {
  const { name, unit } = instrumentName(metric);
  const gauge = meter.createObservableGauge(name, { unit, description: metric.help });
  // For a point in time, 0 would mean 1970, and a certificate would seem to have expired.
  const endsAtZero = !metric.name.endsWith('_timestamp_seconds');
  let former: readonly Sample<number>[] = [];
  let isEnded = false;
  const read = (result: ObservableResult): void => {
    const samples = isEnded ? [] : samplesOf(metric, source);
    const current = new Set(samples.map(seriesOf));
    for (const sample of former) if (!current.has(seriesOf(sample))) result.observe(0, sample.labels);
    for (const { labels, value } of samples) result.observe(value, labels);
    if (endsAtZero) former = samples;
    // Not at once, because the SDK is iterating over its callbacks, and would skip the next one.
    if (isEnded) void Promise.resolve().then(() => gauge.removeCallback(read));
  };
  gauge.addCallback(read);
  return () => {
    isEnded = true;
    if (former.length === 0) gauge.removeCallback(read);
  };
}

function samplesOf(metric: NumberMetric, source: MetricsSource): readonly Sample<number>[] {
  const common = commonLabels(source);
  return metric.read(source).map(({ labels, value }) => ({ labels: { ...common, ...labels }, value }));
}

const seriesOf = ({ labels }: Sample<number>): string => JSON.stringify(labels);

function record(metric: HistogramMetric, source: MetricsSource, meter: Meter): () => void {
  const { name, unit } = instrumentName(metric);
  const advice = { explicitBucketBoundaries: [...bucketSeconds] };
  const histogram = meter.createHistogram(name, { unit, description: metric.help, advice });
  const common = commonLabels(source);
  return metric.listen(source, (labels, ms) => histogram.record(ms / 1_000, { ...common, ...labels }));
}
