import * as fc from 'fast-check';
import {
  acquired,
  acquireRefused,
  acquireUnanswered,
  type CallTimes,
  closed,
  type Event,
  forceReleased,
  holdersRead,
  opened,
  releasedLock,
  releaseRefused,
  validated,
} from './events.ts';
import type { MetaToWrite } from './index.ts';

type Kind = 'mutex' | 'rw' | 'semaphore';

/** A step of a generated history, in the order in which a correct lock executes the steps. */
export interface GeneratedStep {
  readonly kind: 'acquire' | 'release' | 'lapse' | 'read' | 'validate' | 'force' | 'close';
  readonly client: number;
  readonly which: number;
  readonly mode: 'r' | 'w';
  readonly permits: number;
  /** The time from the call to its execution, and from there to the answer. */
  readonly before: number;
  readonly after: number;
  /** `lost`: executed, but the answer was lost. `never`: not executed, and without an answer. */
  readonly result: 'heard' | 'lost' | 'never';
}

/** What the generator knows of a hold. */
export interface KnownHold {
  readonly client: string;
  readonly token: number;
  readonly permits: number;
  /** The time of the answer to the grant, or undefined. */
  readonly heardAt: number | undefined;
  /** The first call that may have ended the hold. */
  mayEndAt: number;
  /** The time of the answer to the release. */
  releasedAt: number | undefined;
}

/** A history, and the holds that certainly existed. */
export interface GeneratedHistory {
  readonly kind: Kind;
  readonly meta: Partial<MetaToWrite>;
  readonly events: readonly Event[];
  readonly knownHolds: readonly KnownHold[];
  readonly end: number;
}

const stepMs = 10;
const startMs = 1_000;
const permitsMax = 3;

/** Random steps. They shrink to few and short ones with answers. */
export const steps = (maxLength: number): fc.Arbitrary<readonly GeneratedStep[]> => stepsOf({ maxLength });

/** The same, with a minimum length. */
export const stepsOf = (length: {
  readonly minLength?: number;
  readonly maxLength: number;
}): fc.Arbitrary<readonly GeneratedStep[]> =>
  fc.array(
    fc.record({
      kind: fc.constantFrom<GeneratedStep['kind'][]>(
        'acquire',
        'acquire',
        'release',
        'release',
        'read',
        'validate',
        'lapse',
        'force',
        'close',
      ),
      client: fc.nat({ max: 2 }),
      which: fc.nat({ max: 3 }),
      mode: fc.constantFrom<GeneratedStep['mode'][]>('w', 'r'),
      permits: fc.integer({ min: 1, max: 2 }),
      before: fc.nat({ max: 4 * stepMs }),
      after: fc.nat({ max: 4 * stepMs }),
      result: fc.constantFrom<GeneratedStep['result'][]>('heard', 'heard', 'heard', 'lost', 'never'),
    }),
    length,
  );

export const kinds: fc.Arbitrary<Kind> = fc.constantFrom('mutex', 'rw', 'semaphore');

interface Hold {
  readonly knownHolds: KnownHold;
  readonly mode: 'r' | 'w';
}

/** Generates a history that is valid by construction. */
export function generateHistory(kind: Kind, all: readonly GeneratedStep[]): GeneratedHistory {
  const generator = new HistoryGenerator(kind);
  for (const [at, act] of all.entries()) generator.take(act, startMs + at * stepMs);
  const settings = kind === 'semaphore' ? { kind, permits: permitsMax, fair: false } : { kind, fair: false };
  return {
    kind,
    meta: { sessions: 'strict', ttl_ms: 1e6, default: settings },
    events: generator.events,
    knownHolds: generator.knownHolds,
    end: startMs + all.length * stepMs + 5 * stepMs,
  };
}

class HistoryGenerator {
  readonly events: Event[] = [];
  readonly knownHolds: KnownHold[] = [];
  readonly #kind: Kind;
  readonly #lives = [0, 0, 0];
  #holds: readonly Hold[] = [];
  #token = 0;
  /** Calls that may still end later holds. */
  readonly #threats: { readonly client: string | undefined; readonly until: number }[] = [];

  constructor(kind: Kind) {
    this.#kind = kind;
    for (const client of [0, 1, 2]) this.events.push(opened(this.#name(client), [1, 2]));
  }

  take(act: GeneratedStep, at: number): void {
    const from = at - act.before;
    const during: CallTimes = act.result === 'heard' ? [from, at + act.after] : [from];
    switch (act.kind) {
      case 'acquire':
        return this.#acquire(act, during);
      case 'release':
        return this.#release(act, during);
      case 'lapse': {
        const loose = this.#holds.find(({ knownHolds }) => knownHolds.heardAt === undefined);
        if (loose !== undefined) this.#end([loose]);
        return;
      }
      case 'read':
        if (act.result === 'heard') this.events.push(holdersRead(during, ...this.#shown()));
        return;
      case 'validate':
        if (act.result === 'heard') this.#validate(act, during);
        return;
      case 'force':
        this.events.push(forceReleased(during));
        this.#threaten(undefined, during);
        if (act.result !== 'never') this.#end(this.#holds);
        return;
      case 'close':
        return this.#close(act, during);
      default:
        act.kind satisfies never;
    }
  }

  #acquire({ client: place, mode, permits, result, which }: GeneratedStep, during: CallTimes): void {
    const client = this.#name(place);
    const request = this.#kind === 'rw' ? { mode } : this.#kind === 'semaphore' ? { permits } : {};
    const want = { mode: this.#kind === 'rw' ? mode : 'w', permits: this.#kind === 'semaphore' ? permits : 1 } as const;
    if (result === 'never' || (result === 'lost' && !this.#fits(want))) {
      this.events.push(acquireUnanswered(client, during[0], request));
    } else if (!this.#fits(want)) {
      this.events.push(acquireRefused(client, during, which === 0 ? 'timeout' : 'held', request));
    } else {
      this.#token += 1 + which;
      const token = this.#token;
      this.events.push(
        result === 'heard' ? acquired(client, during, token, request) : acquireUnanswered(client, during[0], request),
      );
      const knownHolds: KnownHold = {
        client,
        token,
        permits: want.permits,
        heardAt: during[1],
        mayEndAt: this.#isThreatened(client, during[0]) ? 0 : Number.POSITIVE_INFINITY,
        releasedAt: undefined,
      };
      this.knownHolds.push(knownHolds);
      this.#holds = [...this.#holds, { knownHolds, mode: want.mode }];
    }
  }

  #release({ client, which, result }: GeneratedStep, during: CallTimes): void {
    const hold = this.#holds[which % Math.max(1, this.#holds.length)];
    if (hold === undefined) {
      this.events.push(releaseRefused(this.#name(client), during, 1_000_000));
      return;
    }
    const { knownHolds } = hold;
    this.events.push(releasedLock(knownHolds.client, during, knownHolds.token));
    knownHolds.mayEndAt = Math.min(knownHolds.mayEndAt, during[0]);
    if (result === 'never') return;
    knownHolds.releasedAt = during[1];
    this.#end([hold]);
  }

  #validate({ client, which }: GeneratedStep, during: CallTimes): void {
    const hold = this.#holds[which];
    if (hold === undefined) this.events.push(validated(this.#name(client), during, [1_000_000, false]));
    else this.events.push(validated(hold.knownHolds.client, during, [hold.knownHolds.token, true]));
  }

  /** After a session was closed, the client continues under a new name. */
  #close({ client, result }: GeneratedStep, during: CallTimes): void {
    const name = this.#name(client);
    this.events.push(closed(name, during));
    this.#threaten(name, during);
    if (result === 'never') return;
    this.#end(this.#holds.filter(({ knownHolds }) => knownHolds.client === name));
    this.#lives[client] = (this.#lives[client] ?? 0) + 1;
    this.events.push(opened(this.#name(client), [1, 2]));
  }

  #threaten(client: string | undefined, [from, until = Number.POSITIVE_INFINITY]: CallTimes): void {
    this.#threats.push({ client, until });
    for (const knownHolds of this.knownHolds) {
      if (client === undefined || knownHolds.client === client)
        knownHolds.mayEndAt = Math.min(knownHolds.mayEndAt, from);
    }
  }

  #isThreatened(client: string, from: number): boolean {
    return this.#threats.some((threat) => threat.until >= from && (threat.client ?? client) === client);
  }

  #fits(want: { readonly mode: 'r' | 'w'; readonly permits: number }): boolean {
    switch (this.#kind) {
      case 'mutex':
        return this.#holds.length === 0;
      case 'rw':
        return this.#holds.every(({ mode }) => mode === 'r' && want.mode === 'r');
      case 'semaphore':
        return this.#holds.reduce((sum, { knownHolds }) => sum + knownHolds.permits, want.permits) <= permitsMax;
      default:
        return this.#kind satisfies never;
    }
  }

  #shown(): readonly (readonly [string, number])[] {
    return this.#holds.map(({ knownHolds }) => [knownHolds.client, knownHolds.token]);
  }

  #end(ended: readonly Hold[]): void {
    this.#holds = this.#holds.filter((hold) => !ended.includes(hold));
  }

  #name(client: number): string {
    return `${'ABC'[client]}${this.#lives[client] ?? 0}`;
  }
}
