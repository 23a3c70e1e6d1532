import { nowMs } from './clock.ts';
import type { Warmth } from './journal.ts';
import { median } from './statistics.ts';
import type { Run } from './suite.ts';
import { figureText } from './text-table.ts';
import { orderIn } from './turns.ts';

/** A subject that is warmed up. */
export interface Warming {
  readonly name: string;
  /** Runs its load for about this time, and returns the pairs a second. Undefined ends its warm-up without a verdict. */
  rateIn(windowMs: number): Promise<number | undefined>;
}

const windowMs = 1_000;

/** The median of fewer windows follows the noise. */
const spanMin = 4;

const gainMax = 1.03;

/**
 * Whether a subject has stopped getting faster: the last third of its rates is at most 3 % above the third before.
 * The thirds grow with the warm-up, because a compiler's gains come ever more slowly.
 */
export function isSteady(rates: readonly number[]): boolean {
  const span = Math.max(spanMin, Math.floor(rates.length / 3));
  if (rates.length < 3 * spanMin) return false;
  return median(rates.slice(-span)) <= gainMax * median(rates.slice(-2 * span, -span));
}

/** The subjects take turns, each until it is steady or has had `limitMs` of load. The results name those that are not. */
export async function warmUntilSteady(
  run: Pick<Run, 'journal' | 'say' | 'print'>,
  subjects: readonly Warming[],
  limitMs: number,
): Promise<void> {
  const open = new Map(subjects.map((subject) => [subject, { spentMs: 0, rates: [] as number[] }]));
  for (let turn = 0; open.size > 0; turn += 1) {
    for (const [subject, progress] of orderIn([...open], turn)) {
      const fromMs = nowMs();
      const rate = await subject.rateIn(Math.min(windowMs, limitMs));
      progress.spentMs += nowMs() - fromMs;
      if (rate === undefined) {
        open.delete(subject);
        continue;
      }
      const { rates, spentMs } = progress;
      rates.push(rate);
      if (!isSteady(rates) && spentMs < limitMs) continue;
      open.delete(subject);
      tell(run, { subject: subject.name, isSteady: isSteady(rates), seconds: spentMs / 1_000, rates });
    }
  }
}

export const warmthText = ({ subject, isSteady, seconds }: Warmth): string =>
  `${isSteady ? 'steady' : 'NOT STEADY'}: ${subject}, after ${Math.round(seconds)} s of load`;

function tell({ journal, say, print }: Pick<Run, 'journal' | 'say' | 'print'>, warmth: Warmth): void {
  journal.write({ line: 'warmth', ...warmth });
  say(`${warmthText(warmth)}; pairs/s: ${warmth.rates.map((rate) => figureText(Math.round(rate))).join('; ')}`);
  if (!warmth.isSteady) print(warmthText(warmth));
}
