import { nowMs } from './clock.ts';
import type { Warmth } from './journal.ts';
import { median } from './statistics.ts';
import type { Run } from './suite.ts';
import { figureText } from './text-table.ts';
import { orderIn } from './turns.ts';

/** A subject that is warmed up. */
export interface Warming {
  readonly name: string;
  /** Runs its load for about this time. Undefined ends its warm-up without a verdict. */
  loadFor(windowMs: number): Promise<{ readonly perSecond: number; readonly pairs: number } | undefined>;
}

export interface WarmLimits {
  /** The fewest pairs with which a subject is steady before it has had `steadyMs` of load. */
  readonly warmPairs: number;
  readonly steadyMs: number;
}

/** What a subject has had so far. */
export interface WarmProgress {
  readonly rates: number[];
  pairs: number;
  spentMs: number;
}

const windowMs = 1_000;

/** The median of fewer windows follows the noise. */
const spanMin = 4;

const windowsMin = 3 * spanMin;

const gainMax = 1.03;

/** A subject that still gains passes a single test by chance. */
const passesMin = 3;

/**
 * Whether a subject has stopped getting faster: the last third of its rates is at most 3 % above the third before.
 * The thirds grow with the warm-up, because a compiler's gains come ever more slowly.
 */
export function isSteady(rates: readonly number[]): boolean {
  const span = Math.max(spanMin, Math.floor(rates.length / 3));
  if (rates.length < windowsMin) return false;
  return median(rates.slice(-span)) <= gainMax * median(rates.slice(-2 * span, -span));
}

/** Whether a subject is steady. Undefined while its warm-up must go on. */
export function verdictOf({ rates, pairs, spentMs }: WarmProgress, limits: WarmLimits): boolean | undefined {
  if (rates.length < windowsMin) return undefined;
  if (spentMs >= limits.steadyMs) return isSteady(rates);
  const passes = Array.from({ length: passesMin }, (_, back) => isSteady(rates.slice(0, rates.length - back)));
  return pairs >= limits.warmPairs && passes.every(Boolean) ? true : undefined;
}

/** The subjects take turns, each until it has a verdict. The results name those that are not steady. */
export async function warmUntilSteady(
  run: Pick<Run, 'journal' | 'say' | 'print'>,
  subjects: readonly Warming[],
  limits: WarmLimits,
): Promise<void> {
  const open = new Map<Warming, WarmProgress>(subjects.map((each) => [each, { rates: [], pairs: 0, spentMs: 0 }]));
  for (let turn = 0; open.size > 0; turn += 1) {
    for (const [subject, progress] of orderIn([...open], turn)) {
      const fromMs = nowMs();
      const window = await subject.loadFor(Math.min(windowMs, limits.steadyMs));
      if (window === undefined) {
        open.delete(subject);
        continue;
      }
      progress.rates.push(window.perSecond);
      progress.pairs += window.pairs;
      progress.spentMs += nowMs() - fromMs;
      const verdict = verdictOf(progress, limits);
      if (verdict === undefined) continue;
      open.delete(subject);
      const { rates, pairs, spentMs } = progress;
      tell(run, { subject: subject.name, isSteady: verdict, seconds: spentMs / 1_000, pairs, rates });
    }
  }
}

export const warmthText = ({ subject, isSteady, seconds, pairs }: Warmth): string =>
  `${isSteady ? 'steady' : 'NOT STEADY'}: ${subject}, after ${Math.round(seconds)} s of load and ${figureText(pairs)} pairs`;

function tell({ journal, say, print }: Pick<Run, 'journal' | 'say' | 'print'>, warmth: Warmth): void {
  journal.write({ line: 'warmth', ...warmth });
  say(`${warmthText(warmth)}; pairs/s: ${warmth.rates.map((rate) => figureText(Math.round(rate))).join('; ')}`);
  if (!warmth.isSteady) print(warmthText(warmth));
}
