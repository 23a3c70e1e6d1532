import type { Clock } from '../platform/index.ts';
import type { LinkMeasurements, Measurements } from './choice/measurements.ts';
import { comparison, rememberedMax, type Thresholds, thresholdsFor } from './choice/thresholds.ts';
import type { Link } from './link.ts';
import type { Placement } from './placement.ts';
import type { ResultWatch } from './result-watch.ts';
import type { SickNodes } from './sick-nodes.ts';

interface MeterDeps {
  readonly clock: Clock;
  readonly pingIntervalMs: number;
  readonly results: Pick<ResultWatch, 'late' | 'missesHeartbeats'>;
  readonly placement: Pick<Placement, 'nearestMs' | 'isRefused' | 'wantsLeader' | 'destination'>;
  readonly sick: Pick<SickNodes, 'has' | 'trialsLeft' | 'isAvoided'>;
  readonly canServe: (link: Link) => boolean;
  readonly mayMove: () => boolean;
  readonly balancers: () => readonly string[];
}

/** How long a read through a node has taken. It says nothing about the time under another leader. */
interface Read {
  readonly nodeId: string | undefined;
  readonly leader: string | undefined;
  readonly at: number;
  readonly tookMs: number;
}

/** Remembers how long reads have taken, and gathers the measurements for `choose`. It decides nothing. */
export class Meter {
  readonly #deps: MeterDeps;
  /** The oldest comes first. */
  readonly #reads: Read[] = [];

  constructor(deps: MeterDeps) {
    this.#deps = deps;
  }

  measure(serving: Link | undefined, spare: Link | undefined): Measurements {
    const { results, placement, sick, mayMove, balancers } = this.#deps;
    const view = serving?.view;
    return {
      thresholds: this.thresholdsAt(serving),
      serving: this.#measureLink(serving),
      spare: this.#measureLink(spare),
      late: results.late,
      missesHeartbeats: results.missesHeartbeats,
      wouldFailCall: !mayMove(),
      isRefused: placement.isRefused,
      wantsLeader: view !== undefined && placement.wantsLeader(view),
      destination: () => {
        const member = view && placement.destination(view);
        return member && { ...member, wasSick: sick.has(member.id) };
      },
      balancers: balancers(),
    };
  }

  thresholdsAt(serving: Link | undefined): Thresholds {
    return thresholdsFor(this.#deps.pingIntervalMs, serving?.view?.spreadMs ?? 0, this.#deps.placement.nearestMs);
  }

  recordRead({ view }: Link, tookMs: number, leader: string | undefined): void {
    const read = { nodeId: view?.nodeId, leader, at: this.#deps.clock.now(), tookMs };
    this.#forgetOldReads();
    if (this.#reads.length === rememberedMax) this.#reads.shift();
    this.#reads.push(read);
  }

  /** A busy client measures after every few requests, so this copies nothing. */
  slowestReadMs({ view }: Link, since: number = Number.NEGATIVE_INFINITY): number {
    this.#forgetOldReads();
    let slowestMs = 0;
    for (const { nodeId, leader, at, tookMs } of this.#reads) {
      if (nodeId === view?.nodeId && leader === view?.leader && at > since) slowestMs = Math.max(slowestMs, tookMs);
    }
    return slowestMs;
  }

  #forgetOldReads(): void {
    const since = this.#deps.clock.now() - comparison.memoryMs;
    while (this.#reads[0] !== undefined && this.#reads[0].at <= since) this.#reads.shift();
  }

  #measureLink(link: Link | undefined): LinkMeasurements | undefined {
    if (link?.view === undefined) return undefined;
    const { sick, canServe } = this.#deps;
    return {
      endpoint: link.endpoint,
      view: link.view,
      viewAgeMs: link.viewAgeMs,
      silentMs: link.silentMs,
      isSilent: link.isSilent,
      isSlow: link.isSlow,
      isAwaitingAnswer: link.isAwaitingAnswer,
      confirmingMs: link.confirmingMs,
      isUnconfirmed: link.isUnconfirmed,
      hasFailedToConfirm: link.hasFailedToConfirm,
      canServe: canServe(link),
      nonVoters: link.facts?.nonVoters ?? [],
      slowestReadMs: this.slowestReadMs(link),
      trialsLeft: sick.trialsLeft(link.view.nodeId),
      isAvoided: sick.isAvoided(link.view.nodeId),
    };
  }
}
