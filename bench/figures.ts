import { median, type Summary, summaryOf } from './statistics.ts';

/** What is measured, of whichever subject. */
export interface Metric {
  readonly part: string;
  /** Where and under which load, such as `leader x 256`. */
  readonly point: string;
  readonly figure: string;
  readonly unit: string;
}

/** One measured value. */
export interface Sample extends Metric {
  readonly subject: string;
  readonly round: number;
  readonly value: number;
  /** The value in each turn of the round, if the subjects took turns. In a file, a turn without one has null. */
  readonly turns?: readonly (number | null)[];
}

/** All rounds of one metric of one subject. */
export interface Figure extends Metric, Summary {
  readonly subject: string;
  readonly values: readonly number[];
}

const keyOf = (metric: Metric): string => [metric.part, metric.point, metric.figure].join('\n');

/** Gathers what the rounds of a run measure. */
export class Figures {
  readonly #metrics: Map<string, Metric> = new Map();
  readonly #subjects: Set<string> = new Set();
  readonly #samples: Map<string, Map<string, Sample[]>> = new Map();
  readonly #hear: (sample: Sample) => void;

  /** `hear` gets every sample at once, so that a run that is stopped leaves what it measured. */
  constructor(hear: (sample: Sample) => void = () => undefined) {
    this.#hear = hear;
  }

  /** In the order of their first samples. */
  get metrics(): readonly Metric[] {
    return [...this.#metrics.values()];
  }

  /** In the order of their first samples. */
  get subjects(): readonly string[] {
    return [...this.#subjects];
  }

  add(sample: Sample): void {
    if (!Number.isFinite(sample.value)) return;
    const { part, point, figure, unit } = sample;
    const key = keyOf(sample);
    if (!this.#metrics.has(key)) this.#metrics.set(key, { part, point, figure, unit });
    this.#subjects.add(sample.subject);
    const bySubject = this.#samples.get(key) ?? new Map<string, Sample[]>();
    this.#samples.set(key, bySubject);
    bySubject.set(sample.subject, [...(bySubject.get(sample.subject) ?? []), sample]);
    this.#hear(sample);
  }

  /** Undefined if this subject has no sample of it. */
  of(subject: string, metric: Metric): Figure | undefined {
    const samples = this.#samples.get(keyOf(metric))?.get(subject);
    if (samples === undefined) return undefined;
    const values = samples.map(({ value }) => value);
    return { ...metric, subject, values, ...summaryOf(values) };
  }

  /** All of them, by metric and then by subject. */
  all(): readonly Figure[] {
    return this.metrics.flatMap((metric) =>
      this.subjects.flatMap((subject) => {
        const figure = this.of(subject, metric);
        return figure === undefined ? [] : [figure];
      }),
    );
  }

  /**
   * By round: `over` divided by `under`, for the rounds that both have. If they took turns within a round, it is the
   * median of the ratios of those turns, except for a p99. 5 / 0 is infinite, and 0 / 0 is left out.
   */
  ratios(over: string, under: string, metric: Metric): readonly number[] {
    const unmatched = [...this.#counterpartsOf(under, metric)];
    return this.#samplesOf(over, metric)
      .map((top) => {
        const at = unmatched.findIndex(({ round }) => round === top.round);
        const [bottom] = at < 0 ? [] : unmatched.splice(at, 1);
        return bottom === undefined ? Number.NaN : ratioOf(top, bottom);
      })
      .filter((ratio) => !Number.isNaN(ratio));
  }

  /** Whether the samples of this subject consist of turns. */
  hasTurns(subject: string, metric: Metric): boolean {
    return this.#samplesOf(subject, metric).some(({ turns }) => turns !== undefined);
  }

  #samplesOf(subject: string, metric: Metric): readonly Sample[] {
    return this.#samples.get(keyOf(metric))?.get(subject) ?? [];
  }

  /**
   * Other services have no place `remote`. Their client of the leader is what corresponds to a client of Holdfast.
   * They have no local hand-off either, so their part `contended` corresponds to that.
   */
  #counterpartsOf(subject: string, metric: Metric): readonly Sample[] {
    const same = this.#samplesOf(subject, metric);
    if (same.length > 0) return same;
    const part = metric.part === 'hand-off' ? 'contended' : metric.part;
    const point = metric.point.replace(/^remote x /, 'leader x ').replace(/, local hand-off$/, '');
    return this.#samplesOf(subject, { ...metric, part, point });
  }
}

/** The length of a turn limits these, so their ratio would say more about the turns than about the subjects. */
const cappedByTurns: readonly string[] = ['Jain index', 'longest wait'];

function ratioOf(top: Sample, bottom: Sample): number {
  if (top.turns === undefined || bottom.turns === undefined) return top.value / bottom.value;
  if (cappedByTurns.includes(top.figure)) return Number.NaN;
  // A median over the turns would leave out the rare pauses that a p99 is meant to show.
  if (top.figure.endsWith('p99')) return top.value / bottom.value;
  const ratios = top.turns.map((value, turn) => (value ?? Number.NaN) / (bottom.turns?.[turn] ?? Number.NaN));
  return median(ratios.filter((ratio) => !Number.isNaN(ratio)));
}
