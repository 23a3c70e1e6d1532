import { type Clock, jittered, type Random, type Timer } from '../platform/index.ts';
import { type ClusterView, isCrowded } from '../protocol/index.ts';
import type { Link } from './link.ts';
import type { Placement } from './placement.ts';

export interface SpareLinkDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly pingIntervalMs: number;
  readonly placement: Placement;
  /** The link in use, while it serves and this client may choose among the nodes. */
  readonly serving: () => Link | undefined;
  /** False while a move would fail a call. */
  readonly mayMove: () => boolean;
  /** Endpoints that may lead to any node. */
  readonly balancers: () => readonly string[];
  /** Dials the endpoint, unless another one is being dialled. A link that can serve comes back through `keep`. */
  readonly dial: (endpoint: string) => void;
}

/**
 * A second link, to another node, that is ready when the first one fails. Without it, all clients of a failed node would
 * connect at the same time, and thousands cannot do that before their locks are lost. It is also how a client moves to a
 * better node.
 *
 * A spare link has never carried a session. So a node treats it like a new one: it attaches each session, and repeats its
 * revocations, before it passes on a heartbeat. A link that has served is never kept as the spare, because the revocations
 * that arrive on it meanwhile would be dropped.
 */
export class SpareLink {
  readonly #deps: SpareLinkDeps;
  #link: Link | undefined;
  /** Runs until the next review, from the first time that a node serves. */
  #timer: Timer | undefined;
  #isHurried = false;

  constructor(deps: SpareLinkDeps) {
    this.#deps = deps;
  }

  get link(): Link | undefined {
    return this.#link;
  }

  /** Call it when a node serves, when its view has changed, and when the client has become busy. */
  consider(): void {
    const view = this.#deps.serving()?.view;
    if (view === undefined || this.#isHurried) return;
    this.#isHurried = this.#deps.placement.wantsLeader(view) && this.#destination(view) !== undefined;
    if (this.#isHurried) this.#reviewAfter(0, view.spreadMs);
    else if (this.#timer === undefined) this.#reviewAfter(this.#deps.pingIntervalMs, view.spreadMs);
  }

  /** Makes this link the spare one, in place of a former one, or closes it if it is unfit. */
  keep(link: Link): void {
    if (!this.#isFit(link)) {
      this.#deps.placement.failed(link.endpoint);
      return link.close();
    }
    this.drop();
    this.#link = link;
    link.isSpare = true;
    this.#deps.placement.reached(link.endpoint);
    if (this.isBetter) link.confirm();
  }

  /** Whether the client should move to the spare link, although the one in use serves. */
  get isBetter(): boolean {
    const view = this.#deps.serving()?.view;
    const link = this.#link;
    if (view === undefined || link === undefined || !this.#isFit(link)) return false;
    // The leader may be out of reach, and any node with disk space is better than one without.
    return (view.isDiskLow && this.#deps.mayMove()) || this.#destination(view)?.id === link.view?.nodeId;
  }

  /** Gives the link away, so that it can serve. */
  take(): Link | undefined {
    const link = this.#link;
    this.#link = undefined;
    if (link !== undefined) link.isSpare = false;
    return link;
  }

  /** The client has moved to the spare link by choice. Such moves are spread already, so the next link need not wait. */
  moved(): void {
    if (!this.#isHurried) this.#reviewAfter(this.#deps.pingIntervalMs, 0);
  }

  /** Closes the link, and avoids its endpoint for a while. */
  reject(): void {
    if (this.#link !== undefined) this.#deps.placement.failed(this.#link.endpoint);
    this.drop();
  }

  drop(): void {
    this.take()?.close();
  }

  close(): void {
    this.#timer?.cancel();
    this.drop();
  }

  /** Each client chooses its own moment within the time that the node asks for, so that the nodes get connections slowly. */
  #reviewAfter(ms: number, spreadMs = 0): void {
    const { clock, random } = this.#deps;
    this.#timer?.cancel();
    this.#timer = clock.after(ms + jittered(random, spreadMs, 0), () => {
      this.#timer = undefined;
      this.#isHurried = false;
      this.#review();
    });
  }

  #review(): void {
    const { serving, placement, balancers, dial, pingIntervalMs } = this.#deps;
    const link = serving();
    const view = link?.view;
    if (link === undefined || view === undefined) return;
    this.#reviewAfter(pingIntervalMs, view.spreadMs);
    // The node may have been overloaded when its round trip was measured.
    if (placement.isDistant(view.nodeId) && !placement.wantsLeader(view)) link.ping();
    if (this.#link !== undefined && !this.#isFit(this.#link)) this.reject();
    // A cluster with many clients that answers late has no time for connections that can wait.
    if (link.isSlow && isCrowded(view)) return;
    // The client moves when the answer arrives: the node may have failed without a sign, or be far behind.
    if (this.isBetter) return this.#link?.confirm();
    const destination = this.#destination(view)?.address;
    const spare = this.#link === undefined ? placement.spareEndpoint(view, balancers()) : undefined;
    // A home that is down must not keep the client without a spare link.
    const endpoint = placement.wantsLeader(view) ? (destination ?? spare) : (spare ?? destination);
    if (endpoint !== undefined) dial(endpoint);
  }

  /** Whether the link leads to another node than the one in use, that node grants locks, and it is the expected one. */
  #isFit({ view, endpoint }: Link): boolean {
    const serving = this.#deps.serving()?.view;
    if (view === undefined || !view.isReady || view.isDiskLow || view.nodeId === serving?.nodeId) return false;
    const expected = serving?.members.filter(({ address }) => address === endpoint) ?? [];
    return expected.length === 0 || expected.some(({ id }) => id === view.nodeId);
  }

  #destination(view: ClusterView): ClusterView['members'][number] | undefined {
    return this.#deps.mayMove() ? this.#deps.placement.destination(view) : undefined;
  }
}
