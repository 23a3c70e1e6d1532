import dns from 'node:dns';
import { BoundedMap, type Clock } from '../../platform/index.ts';

/** The addresses of a name in order of preference, or the reason why they are unknown. */
export type NameOutcome =
  | { readonly ok: true; readonly hosts: readonly string[] }
  | { readonly ok: false; readonly text: string; readonly cause?: 'timeout' };

/** Looks up all addresses of a name. Calls `done` once, asynchronously. */
export type Lookup = (name: string, done: (outcome: NameOutcome) => void) => void;

/** How long to wait for a lookup if an earlier result can be used instead, in milliseconds. */
const freshMs = 50;

/** How long to wait for a lookup otherwise, in milliseconds. The lookup continues after that, for later requests. */
const timeoutMs = 2_000;

/** How long an earlier result can replace a failed lookup, in milliseconds. */
const keptMs = 3_600_000;

/** A name is looked up although its requests have got an earlier result, if the last request is not older than this. */
const wantedMs = 1_000;

/** Maximum number of names that are cached, and of addresses for each. */
const namesMax = 256;
const hostsMax = 16;

/** Reads `dns.lookup` at each call, so that a program can replace it with its own resolver. */
const systemLookup: Lookup = (name, done) => {
  dns.lookup(name, { all: true }, (error, found) => {
    if (error) done({ ok: false, text: error.message });
    else done({ ok: true, hosts: found.map(({ address }) => address) });
  });
};

interface PendingLookup {
  readonly waiters: Set<(outcome: NameOutcome) => void>;
  askedAt: number;
}

/**
 * Resolves names. System lookups use at most two threads of the process, and with a slow name server each may be
 * occupied for many seconds. So only one lookup runs at a time, concurrent requests for a name share its result, and
 * the last good result is used when a lookup is late. That result may be of any age: a connection can last for months,
 * and a lookup also waits while the application occupies the thread pool.
 */
export class DnsCache {
  readonly #lookup: Lookup;
  /** The requests for each name that must be looked up. */
  readonly #wanted = new Map<string, PendingLookup>();
  /** Names whose last lookup failed. It may have taken long, so other names come first. */
  readonly #failed = new Set<string>();
  readonly #known = new BoundedMap<string, { readonly outcome: NameOutcome; readonly at: number }>(namesMax);
  #isAsking = false;

  constructor(lookup: Lookup = systemLookup) {
    this.#lookup = lookup;
  }

  /**
   * Calls `done` once, asynchronously and within 2 seconds. The returned function cancels the request: `done` is then
   * not called.
   */
  find(name: string, clock: Clock, done: (outcome: NameOutcome) => void): () => void {
    const former = this.#known.get(name)?.outcome;
    const wanted = this.#wanted.getOrInsertComputed(name, () => ({ waiters: new Set(), askedAt: 0 }));
    const { waiters } = wanted;
    wanted.askedAt = clock.now();
    const stop = (): void => {
      waiters.delete(answered);
      timer.cancel();
    };
    const answered = (outcome: NameOutcome): void => {
      stop();
      done(outcome.ok ? outcome : (this.#known.get(name)?.outcome ?? outcome));
    };
    const timer = clock.after(former === undefined ? timeoutMs : freshMs, () => {
      stop();
      done(former ?? { ok: false, text: `the lookup of ${name} takes longer than ${timeoutMs} ms`, cause: 'timeout' });
    });
    waiters.add(answered);
    this.#askNext(clock);
    return () => {
      stop();
      if (waiters.size === 0) wanted.askedAt = Number.NEGATIVE_INFINITY;
    };
  }

  #askNext(clock: Clock): void {
    const name = this.#isAsking ? undefined : this.#next(clock.now());
    if (name === undefined) return;
    this.#isAsking = true;
    this.#lookup(name, (found) => {
      const outcome = found.ok ? { ...found, hosts: [...new Set(found.hosts)].slice(0, hostsMax) } : found;
      this.#isAsking = false;
      const waiters = this.#wanted.get(name)?.waiters ?? [];
      this.#wanted.delete(name);
      if (outcome.ok) this.#keep(name, outcome, clock.now());
      else this.#noteFailure(name, clock.now());
      for (const answered of [...waiters]) answered(outcome);
      this.#askNext(clock);
    });
  }

  #next(now: number): string | undefined {
    for (const [name, { waiters, askedAt }] of this.#wanted) {
      // The result is not needed. A lookup cannot be cancelled and would keep the process alive.
      if (waiters.size === 0 && now - askedAt >= wantedMs) this.#wanted.delete(name);
    }
    const names = [...this.#wanted.keys()];
    return names.find((name) => !this.#failed.has(name)) ?? names[0];
  }

  #noteFailure(name: string, now: number): void {
    this.#failed.add(name);
    const known = this.#known.get(name);
    if (known !== undefined && now - known.at >= keptMs) this.#known.delete(name);
  }

  #keep(name: string, outcome: NameOutcome, at: number): void {
    this.#failed.delete(name);
    this.#known.set(name, { outcome, at });
  }
}

/** Shared by all nodes and clients of this process. */
export const systemDnsCache: DnsCache = new DnsCache();
