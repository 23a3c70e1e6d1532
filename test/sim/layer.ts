import type { Coverage } from './coverage.ts';
import type { SicknessKind } from './sickness.ts';

/** A selection of workloads and faults, of which a seed makes a run. */
export interface Layer {
  readonly name: string;
  /** What `without` can switch off. */
  readonly faults: readonly string[];
  readonly coverage: Coverage;
  run(seed: number, options: SeedOptions): SeedResult | Promise<SeedResult>;
  /** What a shorter run of this seed may do without, if that is not `faults`. */
  partsOf?(seed: number): readonly string[] | Promise<readonly string[]>;
  /** How long the faults last, if `safetyMs` can end them earlier. */
  faultsMsOf?(seed: number, options: SeedOptions): number;
}

/** The options of `npm run sim` for one seed. A layer ignores those that it does not support. */
export interface SeedOptions {
  readonly without?: readonly string[] | undefined;
  /** Rules that are not reported. One whose violation ends the run is reported anyway. */
  readonly ignore?: readonly string[] | undefined;
  readonly safetyMs?: number | undefined;
  readonly clients?: number | undefined;
  readonly sickness?: SicknessKind | undefined;
  readonly role?: 'leader' | 'follower' | 'all' | 'majority' | undefined;
  /** No lock may be lost with this TTL, even if it is shorter than the default. */
  readonly ttlMs?: number | undefined;
  /** Plants the bug of the core whose name contains this text. */
  readonly mutant?: string | undefined;
  /** Runs only this moment of the sweep, such as `lost-answer:3`. */
  readonly moment?: string | undefined;
  /** Prints the whole journal. */
  readonly logs?: boolean | undefined;
}

export interface SeedResult {
  readonly steps: number;
  readonly virtualMs: number;
  /** How often each event occurred. */
  readonly counts: readonly (readonly [string, number])[];
  /** Equal for all runs of a seed. If it differs, the code is not deterministic. */
  readonly hash: string;
  /** `rule` is the first one that was violated, and `message` begins with it. */
  readonly failure: { readonly rule: string; readonly message: string; readonly report: string } | undefined;
}

/** The command that repeats a run. */
export function commandFor(layer: string, seed: number, options: SeedOptions): string {
  const { without, ignore, safetyMs, clients, sickness, role, mutant, moment, ttlMs: ttl } = options;
  const flags = {
    layer,
    seed,
    moment,
    sickness,
    role,
    ttl,
    clients,
    'safety-ms': safetyMs,
    without,
    ignore,
    mutant: JSON.stringify(mutant),
  };
  const given = Object.entries(flags).filter(([, value = '']) => String(value) !== '');
  return `npm run sim -- ${given.map(([flag, value]) => `--${flag} ${value}`).join(' ')}`;
}
