import type { Core } from '../../../raft/index.ts';
import type { AdminOutcome, AdminRequest, Failure } from '../../gateway/index.ts';
import type { Driver, RequestSource } from '../driver/driver.ts';
import type { LeadershipServices } from '../leader/leadership-services.ts';
import type { RuntimeOptions } from '../options.ts';
import type { PeerRegistry } from '../peers/peer-registry.ts';
import type { ReadBarriers } from '../requests/read-barriers.ts';
import type { Forwarder } from './forwarder.ts';

type Done = (outcome: AdminOutcome) => void;

export interface AdminRoutesDeps {
  readonly options: RuntimeOptions;
  readonly core: Core;
  readonly driver: Driver;
  readonly reads: ReadBarriers;
  readonly members: PeerRegistry;
  readonly leader: LeadershipServices;
  readonly forwarder: Forwarder;
}

const noLeader: Failure = { code: 'CONNECTION', text: 'no leader is known' };
const notConnected: Failure = { code: 'CONNECTION', text: 'the leader is not connected' };

/** Requests after which nobody reads the table of this node. One that has left could not even catch up. */
const unread: ReadonlySet<AdminRequest['kind']> = new Set(['join', 'leave', 'restore', 'transfer', 'can-stop']);

/**
 * Takes the requests of administrators to the leader. A follower reports a success only when it has caught up, so that its
 * `status` shows the change. It waits at most an election timeout for that, because the change is made in any case.
 */
export class AdminRoutes implements RequestSource {
  readonly #deps: AdminRoutesDeps;
  /** Successes that wait for the next turn. */
  readonly #confirmed: (() => void)[] = [];

  constructor(deps: AdminRoutesDeps) {
    this.#deps = deps;
  }

  administer(given: AdminRequest, done: Done): void {
    // Only a member can say that it is cut off.
    const request: AdminRequest =
      given.kind === 'transfer' ? { kind: 'transfer', term: given.term, to: given.to, call: given.call } : given;
    const { core, members, forwarder } = this.#deps;
    const { role, leader } = core;
    if (role === 'leader') return this.#deps.leader.administer(request, done);
    if (leader === undefined) return this.#fail(done, noLeader);
    if (request.kind !== 'replace' && members.introductionOf(leader) === undefined)
      return this.#fail(done, notConnected);
    forwarder.sendAdmin(leader, request, unread.has(request.kind) ? done : this.#whenCaughtUp(done));
  }

  flush(now: number): void {
    if (this.#confirmed.length === 0) return;
    const { reads } = this.#deps;
    for (const report of this.#confirmed.splice(0)) {
      reads.ask(now, (read) => (read.ok ? reads.whenApplied(read.index, report) : report()));
    }
  }

  #whenCaughtUp(done: Done): Done {
    const { options, driver } = this.#deps;
    return (outcome) => {
      if (!outcome.ok) return done(outcome);
      let isReported = false;
      const report = (): void => {
        if (isReported) return;
        isReported = true;
        timer.cancel();
        done(outcome);
      };
      const timer = options.clock.after(options.timings.electionTimeoutMs, report);
      this.#confirmed.push(report);
      driver.wake();
    };
  }

  #fail(done: Done, failure: Failure): void {
    this.#deps.options.clock.soon(() => done({ ok: false, failure }));
  }
}
