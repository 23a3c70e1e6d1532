import type { Failure } from '../gateway/index.ts';
import type { Clock, Timer } from '../platform/index.ts';
import type { ClusterFacts, FleetFacts } from './cluster-facts.ts';
import { refusalsForVerdict } from './endpoints.ts';
import { Link, type LinkFailure, type LinkOptions } from './link.ts';

interface ClusterReplacementDeps {
  readonly clock: Clock;
  /** The endpoints that the user gave. An address that was only learned may belong to another fleet by now. */
  readonly endpoints: readonly string[];
  /** Whether the user has named the cluster. */
  readonly isPinned: boolean;
  /** The cluster that this client uses. */
  readonly clusterId: () => string | undefined;
  /** The options of a link that a node of any cluster accepts. */
  readonly linkOptions: (endpoint: string) => LinkOptions;
  /** `dismissal` has been set, or has got another code. */
  readonly dismissed: (failure: Failure) => void;
}

/** What the refusal of a node means for this client. */
type Verdict =
  | { readonly kind: 'successor'; readonly clusterId: string }
  /** Its cluster may yet serve this client: it waits for a leader, for a restore, or before its first grant. */
  | { readonly kind: 'undecided' }
  | { readonly kind: 'refused'; readonly failure: Failure };

/**
 * How long refusals must last before calls fail, in milliseconds. If only some endpoints refuse, the others may be
 * restarting or electing a leader. If all do, a new cluster may be just about to seal itself.
 */
const dismissAfterMs = { some: 10_000, all: 2_000 };

/** How often that is checked, in milliseconds. */
const pollMs = 250;

/**
 * Decides what becomes of a client that is in use, and is refused. It follows a cluster with the same founders and
 * higher tokens. If the nodes belong to any other cluster, or reject its credentials, its calls fail instead of waiting for
 * ever. A cluster that was restored from a backup accepts the former one's clients by itself.
 */
export class ClusterReplacement {
  readonly #deps: ClusterReplacementDeps;
  #fleet: FleetFacts | undefined;
  /** The highest token that this client knows of. */
  #lastToken = 0;
  /** By endpoint, since this client was served last. */
  readonly #verdicts = new Map<string, Verdict>();
  /** By endpoint: links that ask a node about its cluster. */
  readonly #inquiries = new Map<string, Link>();
  #refusedSince: number | undefined;
  /** The number of refusals since `#refusedSince`. */
  #refusals = 0;
  #timer: Timer | undefined;
  #dismissal: Failure | undefined;

  constructor(deps: ClusterReplacementDeps) {
    this.#deps = deps;
  }

  /** The founders of the cluster that this client uses, also while no node serves it. */
  get fleet(): FleetFacts | undefined {
    return this.#fleet;
  }

  /** Why calls must fail, for as long as the refusals last. */
  get dismissal(): Failure | undefined {
    const failure = this.#dismissal;
    return failure?.code === 'PERMISSION_DENIED' && this.#haveAllAnswered ? { ...failure, kind: 'rejected' } : failure;
  }

  /** The id of the cluster at this endpoint, if this client may follow it. */
  successorAt(endpoint: string): string | undefined {
    const verdict = this.#verdicts.get(endpoint);
    return verdict?.kind === 'successor' ? verdict.clusterId : undefined;
  }

  /** What the node that serves this client has said, if anything yet. */
  learn(facts: ClusterFacts | undefined): void {
    if (facts === undefined) return;
    this.#fleet = facts.fleet;
    this.granted(facts.fleet?.firstToken ?? 0);
  }

  granted(token: number): void {
    if (token > this.#lastToken) this.#lastToken = token;
  }

  /** An endpoint has failed while no node serves this client. `wasAccepted`: its node belongs to the client's cluster. */
  failed(endpoint: string, { code, text }: LinkFailure, wasAccepted: boolean): void {
    if (!this.#deps.endpoints.includes(endpoint)) return;
    if (wasAccepted && code === 'NOT_READY') return this.#record(endpoint, { kind: 'undecided' });
    if (code === 'WRONG_CLUSTER') return this.#inquire(endpoint);
    const reason = `${endpoint}: ${text}`;
    this.#record(endpoint, code === 'UNAUTHENTICATED' ? untrusted(reason) : undefined);
  }

  /** Forgets all refusals, because a node serves this client, or it is closed. */
  reset(): void {
    for (const link of this.#inquiries.values()) link.close();
    this.#inquiries.clear();
    this.#verdicts.clear();
    this.#review();
  }

  get #haveAllAnswered(): boolean {
    return this.#deps.endpoints.every((each) => this.#verdicts.has(each));
  }

  #inquire(endpoint: string): void {
    if (this.#inquiries.has(endpoint)) return;
    const end = (link: Link): void => {
      if (this.#inquiries.get(endpoint) !== link) return;
      this.#inquiries.delete(endpoint);
      link.close();
      this.#record(endpoint, link.facts && this.#verdictOn(link.facts, endpoint));
    };
    const ignore = (): void => undefined;
    const events = {
      accepted: ignore,
      viewed: ignore,
      answered: ignore,
      confirmed: ignore,
      silent: ignore,
      described: end,
      received: end,
      closed: end,
    };
    this.#inquiries.set(endpoint, new Link(this.#deps.linkOptions(endpoint), events));
  }

  #verdictOn({ clusterId, mayAwaitRestore, fleet }: ClusterFacts, endpoint: string): Verdict {
    // Behind a balancer, another node may answer the inquiry than the one that has refused.
    if (mayAwaitRestore || clusterId === this.#deps.clusterId()) return { kind: 'undecided' };
    const found = `no node serves the cluster of this client, and ${endpoint} belongs to cluster ${clusterId}`;
    if (this.#deps.isPinned) return otherCluster(`${found}: to use that one, connect again with its clusterId`);
    const remedy = 'to use that one, close this client and connect again';
    if (fleet === undefined || fleet.founders !== this.#fleet?.founders) return otherCluster(`${found}: ${remedy}`);
    if (fleet.firstToken === undefined) return { kind: 'undecided' };
    if (fleet.firstToken > this.#lastToken) return { kind: 'successor', clusterId };
    return otherCluster(`${found}, which began with lower tokens: ${remedy}`);
  }

  #record(endpoint: string, verdict: Verdict | undefined): void {
    if (verdict === undefined) this.#verdicts.delete(endpoint);
    else this.#verdicts.set(endpoint, verdict);
    if (verdict?.kind === 'refused') this.#refusals += 1;
    this.#review();
  }

  #review(): void {
    const { clock } = this.#deps;
    this.#timer?.cancel();
    const failures = [...this.#verdicts.values()].flatMap((each) => (each.kind === 'refused' ? [each.failure] : []));
    // Another cluster comes first. The remedy for rejected credentials is to connect again, and that would follow it.
    const failure = failures.find(({ code }) => code === 'WRONG_CLUSTER') ?? failures[0];
    if (failure === undefined || failures.length < this.#verdicts.size) {
      this.#refusedSince = undefined;
      this.#refusals = 0;
      this.#dismissal = undefined;
      return;
    }
    if (this.#dismissal !== undefined) {
      if (failure.code === 'WRONG_CLUSTER' && this.#dismissal.code !== failure.code) this.#dismiss(failure);
      return;
    }
    this.#refusedSince ??= clock.now();
    const limitMs = this.#haveAllAnswered ? dismissAfterMs.all : dismissAfterMs.some;
    if (clock.now() - this.#refusedSince < limitMs || this.#refusals < refusalsForVerdict) {
      this.#timer = clock.after(pollMs, () => this.#review());
      return;
    }
    this.#dismiss(failure);
  }

  #dismiss(failure: Failure): void {
    const { dismissed } = this.#deps;
    this.#dismissal = failure;
    dismissed(failure);
  }
}

const otherCluster = (text: string): Verdict => ({ kind: 'refused', failure: { code: 'WRONG_CLUSTER', text } });

function untrusted(reason: string): Verdict {
  const remedy = 'connect again with a valid token or certificate, or let the nodes accept the present one';
  const text = `this client and the nodes do not trust each other (${reason}): ${remedy}`;
  return { kind: 'refused', failure: { code: 'PERMISSION_DENIED', text } };
}
