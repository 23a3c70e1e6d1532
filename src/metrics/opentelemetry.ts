import type { Meter, Tracer } from '@opentelemetry/api';
import { wrongType } from '../errors.ts';
import { warnOfUnknownOptions } from '../platform/index.ts';
import { exportMetrics } from './exported-metrics.ts';
import { exportSpans } from './exported-spans.ts';
import { liveSources, whenRemoved } from './live-sources.ts';
import type { MetricsFormat } from './text.ts';

/** A `HoldfastNode` or `HoldfastClient`. */
export interface MeasuredProvider {
  /** Like {@link HoldfastProvider.metrics}. */
  metrics(format?: MetricsFormat): string;
}

/** Where to send metrics and traces. At least one of them is needed. */
export interface InstrumentOptions {
  /** Gets the metrics that `metrics()` shows, under their OpenTelemetry names. */
  readonly meter?: Meter | undefined;
  /** Gets a span for each acquire, and one for each function that `use` and `useAll` run. */
  readonly tracer?: Tracer | undefined;
}

/**
 * Reports the metrics and traces of a node or client to OpenTelemetry, until the provider is closed or the returned
 * function is called.
 *
 * @example
 * ```ts
 * import { metrics, trace } from '@opentelemetry/api';
 * import { instrument } from 'holdfast/opentelemetry';
 *
 * instrument(holdfast, { meter: metrics.getMeter('holdfast'), tracer: trace.getTracer('holdfast') });
 * ```
 * @throws Synchronously: a TypeError if `provider` is not an open node or client of this package, or if neither a
 * meter nor a tracer is given.
 */
export function instrument(provider: MeasuredProvider, options: InstrumentOptions): () => void {
  const source = liveSources().find(({ sessions }) => sessions?.metrics.provider === provider);
  if (source === undefined) {
    throw wrongType('instrument(provider): provider must be an open node or client, from Holdfast.open or connect');
  }
  const { meter, tracer } = options ?? {};
  if (meter === undefined && tracer === undefined) {
    throw wrongType('instrument(provider, options): options must have a meter, a tracer or both');
  }
  warnOfUnknownOptions('instrument', options, ['meter', 'tracer']);
  const ends = [
    ...(meter === undefined ? [] : [exportMetrics(source, meter)]),
    ...(tracer === undefined ? [] : [exportSpans(provider, tracer)]),
  ];
  const stop = (): void => {
    for (const end of ends.splice(0)) end();
  };
  whenRemoved(source, stop);
  return stop;
}
