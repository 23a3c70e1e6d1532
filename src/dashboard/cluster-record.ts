import type { ClusterEvent } from '../gateway/index.ts';
import type { Clock } from '../platform/index.ts';
import type { Contention, Overview } from './answers.ts';
import { ContentionSketch } from './contention-sketch.ts';
import { EventFeed } from './event-feed.ts';
import { Incidents } from './incidents.ts';
import { KnownSessions } from './known-sessions.ts';
import { LockHistory } from './lock-history.ts';
import { OpenWaits } from './open-waits.ts';
import { StatusWatch } from './status-watch.ts';
import { type ScanResult, scanWaits } from './wait-scan.ts';
import type { WatchedProvider } from './watched-provider.ts';

/** The period of contention that is shown, in milliseconds. */
const windowMs = 300_000;
const contendedMax = 10;
const incidentsMax = 100;

/** When events are missing, older waits are still remembered: most of them go on. In milliseconds. */
const longWaitMs = 2_000;

/** The shortest time between two scans of the lock table, and the share of time that they may take. */
const scanPauseMs = 30_000;
const scanDutyMax = 0.05;

/** What the page knows of the past: everything that results from events and from changes of the leader. */
export class ClusterRecord {
  readonly sessions: KnownSessions = new KnownSessions();
  readonly incidents: Incidents = new Incidents(this.sessions);
  readonly history: LockHistory = new LockHistory(this.sessions);
  readonly waits: OpenWaits = new OpenWaits();
  readonly status: StatusWatch;
  readonly #contention = new ContentionSketch();
  readonly #provider: WatchedProvider;
  readonly #clock: Clock;
  readonly #feed: EventFeed;
  #hasBegun = false;
  #lastEventAt: number | undefined;
  /** The time of the first event that is known; 0 if the nodes still stored all events. */
  #knownSince = 0;
  /** When events were missed for the last time. */
  #gapAt = 0;
  #gaps = 0;
  /** No event after this time is missing. */
  #completeSince: number;
  #isAfterGap = true;
  /** Whether requests may wait whose events are missing. */
  #scan: 'needed' | 'running' | 'complete' | 'too many locks' = 'complete';
  /** On the monotonic clock. */
  #nextScanAt = 0;

  constructor(provider: WatchedProvider, clock: Clock) {
    this.#provider = provider;
    this.#clock = clock;
    this.#completeSince = clock.wall();
    this.status = new StatusWatch(provider, clock, this.incidents, this.sessions);
    this.#feed = new EventFeed(provider, clock, {
      take: (event) => this.#take(event),
      missing: (isFirst) => this.#missing(isFirst),
    });
  }

  /** Call it while the page is open. Events are then read for a while. */
  want(): void {
    this.#hasBegun = true;
    this.#feed.want();
    if (this.#scan === 'needed' && this.#clock.now() >= this.#nextScanAt) this.#startScan();
  }

  /** Whether events were ever wanted. */
  get hasBegun(): boolean {
    return this.#hasBegun;
  }

  /** Ends the reading of events and of the status. */
  close(): void {
    this.#feed.close();
    this.status.close();
  }

  /** Whether stored events are still being read. */
  get isReading(): boolean {
    return this.#feed.isBehind;
  }

  /** Resolves when the stored events have been read, or after `msMax` milliseconds. */
  whenRead(msMax: number): Promise<void> {
    return this.#feed.whenCaughtUp(msMax);
  }

  /** The locks for which most requests had to wait. `now`: in milliseconds since 1970. */
  contentionAt(now: number): Contention {
    const begin = now - windowMs;
    const all = this.#contention.top(Number.POSITIVE_INFINITY, now);
    return {
      locks: all.slice(0, contendedMax),
      count: all.length,
      since: Math.max(this.#knownSince, begin),
      isPartial: this.#contention.isPartial || this.#gapAt > begin,
    };
  }

  /** The newest incidents, and since when none is missing from them. */
  get timeline(): Pick<Overview, 'incidents' | 'hasOlderIncidents' | 'completeSince'> {
    const incidents = this.incidents.newest(incidentsMax + 1);
    const leftOutAt = incidents[incidentsMax]?.time ?? 0;
    const completeSince = Math.max(this.#completeSince, leftOutAt);
    return {
      incidents: incidents.slice(0, incidentsMax),
      hasOlderIncidents: incidents.length > incidentsMax,
      completeSince,
    };
  }

  /** Why waits may be missing; empty if none are. */
  get waitsRemark(): string {
    if (this.waits.isPartial) return 'More requests wait than this page can follow, so some may be missing.';
    if (this.#scan === 'complete') return '';
    if (this.#scan === 'too many locks') return 'There are very many locks, so some old waits may be missing.';
    if (this.#scan === 'needed') return 'Events are missing, so some waits may not be shown yet.';
    return 'Older waits are still being looked for.';
  }

  #take(event: ClusterEvent): void {
    if (this.#lastEventAt === undefined) this.#knownSince = Math.min(event.time, this.#knownSince);
    this.#lastEventAt = event.time;
    if (this.#isAfterGap) this.#completeSince = Math.min(event.time, this.#completeSince);
    this.#isAfterGap = false;
    this.sessions.take(event);
    if (event.kind === 'queued') this.#contention.queued(event.name, event.time);
    if (event.kind === 'cancelled') this.#contention.cancelled(event.name, event.time);
    this.waits.take(event);
    this.incidents.take(event);
    this.history.take(event);
  }

  #missing(isFirst: boolean): void {
    const now = this.#clock.wall();
    this.#completeSince = now;
    this.#isAfterGap = true;
    if (isFirst) this.#knownSince = now;
    else {
      this.#gapAt = now;
      this.incidents.eventsMissing(now, this.#lastEventAt);
      this.history.clear();
    }
    this.waits.forgetAfter(now - longWaitMs);
    this.#gaps += 1;
    if (this.#scan === 'running') return;
    this.#scan = 'needed';
    if (this.#clock.now() >= this.#nextScanAt) this.#startScan();
  }

  #startScan(): void {
    this.#scan = 'running';
    const gaps = this.#gaps;
    const startedAt = this.#clock.now();
    const end = (result: ScanResult | 'needed'): void => {
      // Requests may have begun to wait during another gap.
      this.#scan = gaps === this.#gaps ? result : 'needed';
      const now = this.#clock.now();
      this.#nextScanAt = now + Math.max(scanPauseMs, (now - startedAt) / scanDutyMax);
    };
    scanWaits(this.#provider, this.#clock, this.waits).then(end, () => end('needed'));
  }
}
