import type { X509Certificate } from 'node:crypto';
import type { MemberId } from '../../../raft/index.ts';
import { type Address, Backoff, parseAddress, type Timer } from '../../platform/index.ts';
import { BulkRetries } from '../bulk/retries.ts';
import type { Route } from '../codec/frame-codec.ts';
import type { Probe } from '../dial/probe.ts';
import { type ReachedAddress, type ReachOptions, type ReachOutcome, reach } from '../dial/reach.ts';
import { serverNameOf } from '../dial/tls-probe.ts';
import { requireAddress, TransportError } from '../errors.ts';
import type { Outbox } from '../streams/outbox.ts';
import type { StreamContext } from '../streams/stream-context.ts';
import type { SecuredConnection } from '../tls/close-distrusted.ts';
import { nodeRefusal } from '../tls/node-identity.ts';
import type { Hello, PeerAddress, PeerAnswer, PeerQuestion, Rejection } from '../transport.ts';
import { LinkTiming } from './link-timing.ts';
import { type Origin, searchAt } from './origin-search.ts';
import { PeerConnection } from './peer-connection.ts';

type Phase =
  | { readonly kind: 'waiting'; readonly timer: Timer }
  | { readonly kind: 'probing'; readonly probe: Probe }
  | { readonly kind: 'connected'; readonly connection: PeerConnection; readonly target: ReachedAddress; isUp: boolean }
  | { readonly kind: 'closed' };

export interface AddressMismatch {
  readonly nodeId: string;
  readonly advertised: string;
  readonly reachedAt: string;
}

/** Maintains the connection to one peer: probes its addresses, connects, and reconnects until it is closed. */
export class PeerLink {
  readonly peer: PeerAddress;
  readonly #context: StreamContext;
  readonly #bulkRetries: BulkRetries;
  readonly #timing: LinkTiming;
  #phase: Phase;
  /** The last member that introduced itself on this link. */
  #member: MemberId | undefined;
  /**
   * The address where the peer was last reached, or its configured one. Only a refused connection at this address means
   * that its process has ended.
   */
  #home: string;
  /** The address that the peer has advertised in its last handshake. Empty if there is none. */
  #advertised = '';
  /** The current or last address to which a connection was attempted. */
  #dialled: string;
  /** The addresses that remain in the current round. */
  #untried: string[] = [];
  readonly #redialPause: Backoff;
  #dialledAt = Number.NEGATIVE_INFINITY;
  readonly #origin: () => Origin | undefined;
  /** Runs beside the attempts, so that a wrong guess does not delay them. */
  #search: Probe | undefined;
  /** The last origin at which another process has answered. */
  #wrongOrigin: Origin | undefined;

  /** `origin` says from where the peer is connected to this node. */
  constructor(peer: PeerAddress, context: StreamContext, origin: () => Origin | undefined) {
    this.peer = peer;
    this.#context = context;
    this.#origin = origin;
    this.#bulkRetries = new BulkRetries(context.timing);
    this.#timing = new LinkTiming(context.timing, () => origin() !== undefined);
    this.#home = peer.address;
    this.#dialled = peer.address;
    this.#redialPause = new Backoff({ minMs: context.timing.redialMsMin, maxMs: context.timing.redialMsMax });
    this.#phase = this.#wait(0);
  }

  /** The hosts where the cluster knows the peer. */
  get hosts(): readonly string[] {
    const known = [this.peer.address, ...(this.peer.alternatives?.() ?? [])];
    return known.flatMap((text) => this.#parse(text)?.host ?? []);
  }

  /** Set while the peer is connected at another address than it advertises. */
  get addressMismatch(): AddressMismatch | undefined {
    const isUp = this.#phase.kind === 'connected' && this.#phase.isUp;
    if (!isUp || this.#advertised === '' || this.#advertised === this.#home) return undefined;
    return { nodeId: this.peer.nodeId, advertised: this.#advertised, reachedAt: this.#home };
  }

  /** The present connection, if it is encrypted. After its `close`, this link connects again. */
  get secured(): SecuredConnection | undefined {
    const phase = this.#phase;
    if (phase.kind !== 'connected' || phase.target.certificate === undefined) return undefined;
    const close = (): void => {
      phase.connection.close();
      this.#down(undefined);
    };
    return { certificate: phase.target.certificate, isOpen: () => this.#phase === phase, close };
  }

  /** The queue for requests to `member`; undefined if they would be lost. */
  outboxOf(member: MemberId, route: Route): Outbox | undefined {
    return this.#phase.kind === 'connected' ? this.#phase.connection.outboxOf(member, route) : undefined;
  }

  /** See `PeerTransport.ask`. */
  ask(question: PeerQuestion, limitMs: number, done: (answer: PeerAnswer | undefined) => void): void {
    if (this.#phase.kind === 'connected' && this.#phase.isUp) this.#phase.connection.ask(question, limitMs, done);
    else done(undefined);
  }

  /**
   * The peer has just connected to this node, so it is running. Connects at once instead of waiting for the back-off.
   */
  retryIfDue(): void {
    if (this.#phase.kind === 'waiting' && this.#isRetryDue) this.#attempt();
  }

  /** Reports a refusal by either side. */
  report(rejection: Rejection): void {
    this.#context.handlers.refused(this.peer.nodeId, rejection);
  }

  /** Closes the link at once. No events are reported from here on. */
  close(): void {
    const phase = this.#phase;
    this.#phase = { kind: 'closed' };
    this.#endSearch();
    if (phase.kind === 'waiting') phase.timer.cancel();
    if (phase.kind === 'probing') phase.probe.cancel();
    if (phase.kind === 'connected') phase.connection.close();
  }

  /** Like `close`, but sends accepted packets first, within the grace period. */
  end(): void {
    const phase = this.#phase;
    if (phase.kind !== 'connected') return this.close();
    this.#phase = { kind: 'closed' };
    this.#endSearch();
    phase.connection.end();
  }

  /** Limits the rate of attempts, in case the peer closes every connection at once. */
  get #isRetryDue(): boolean {
    return this.#context.clock.now() - this.#dialledAt >= this.#context.timing.redialMsMin;
  }

  #wait(ms: number): Phase {
    return { kind: 'waiting', timer: this.#context.clock.after(ms, () => this.#attempt()) };
  }

  /** Tries the next address of the round at once. After the last one, waits before the next round. */
  #goOn(): void {
    if (this.#untried.length > 0) return this.#attempt();
    this.#phase = this.#wait(this.#redialPause.next());
    this.#context.handlers.inquiry()?.heard(this.peer.nodeId, undefined);
  }

  #attempt(): void {
    if (this.#phase.kind === 'closed') return;
    if (this.#phase.kind === 'waiting') this.#phase.timer.cancel();
    const address = this.#nextAddress();
    if (address === undefined) {
      this.#phase = { kind: 'closed' };
      return;
    }
    this.#dialledAt = this.#context.clock.now();
    const probe = reach(address, this.#optionsFor(address), (outcome) => this.#probed(outcome));
    this.#phase = { kind: 'probing', probe };
  }

  #optionsFor(address: Address): ReachOptions {
    const { clock, security } = this.#context;
    const timing = this.#timing.current;
    const claim = { nodeId: this.peer.nodeId, hosts: [address.host] };
    return {
      clock,
      limitMs: timing.probeMs,
      handshakeMs: timing.helloMs,
      security,
      distrust: (certificate: X509Certificate) => nodeRefusal(certificate, claim, security.tls?.nodeNames),
    };
  }

  /** An attempt has failed. If the peer has a name and is connected to this node, DNS may be out of date. */
  #searchAtOrigin(): void {
    const origin = this.#origin();
    if (origin === undefined || origin === this.#wrongOrigin || this.#search !== undefined) return;
    const { address } = parseAddress(this.peer.address);
    if (address === undefined || serverNameOf(address.host) === undefined) return;
    this.#search = searchAt(origin, address, this.#optionsFor(address), this.#context, (outcome) => {
      this.#search = undefined;
      if (outcome.kind === 'other') this.#wrongOrigin = origin;
      if (outcome.kind === 'found') this.#connectAtOrigin(outcome.target);
    });
  }

  #connectAtOrigin(target: ReachedAddress): void {
    const phase = this.#phase;
    if (phase.kind === 'connected' || phase.kind === 'closed' || this.#hasFormerCertificates(target)) return;
    if (phase.kind === 'waiting') phase.timer.cancel();
    else phase.probe.cancel();
    const { nodeId, address } = this.peer;
    this.#dialled = address;
    this.#dialledAt = this.#context.clock.now();
    this.#connect(target, 'origin');
    const text = `${nodeId} was not reached at ${address}: using ${target.address.host}, from which it has connected`;
    this.#context.notices.info('origin', nodeId, text);
  }

  #endSearch(): void {
    this.#search?.cancel();
    this.#search = undefined;
  }

  /** The certificates were replaced during the probe, and the new ones may not trust this peer. */
  #hasFormerCertificates({ tls }: ReachedAddress): boolean {
    return tls !== undefined && tls.certificates !== this.#context.security.tls?.certificates();
  }

  /** The next address to try, beginning with the last known one. Undefined if none of the known addresses is valid. */
  #nextAddress(): Address | undefined {
    if (this.#untried.length === 0) {
      const known = new Set([this.#home, this.peer.address, ...(this.peer.alternatives?.() ?? [])]);
      this.#untried = [...known].filter((text) => this.#parse(text) !== undefined);
    }
    const text = this.#untried.shift();
    if (text === undefined) return undefined;
    this.#dialled = text;
    return this.#parse(text);
  }

  /** An invalid address is reported and skipped. */
  #parse(text: string): Address | undefined {
    try {
      return requireAddress(text, `address of node ${this.peer.nodeId}`);
    } catch (error) {
      if (!(error instanceof TransportError)) throw error;
      this.report({ code: 'UNAUTHENTICATED', text: error.message, by: 'us' });
      return undefined;
    }
  }

  #probed(outcome: ReachOutcome): void {
    const elapsedMs = this.#context.clock.now() - this.#dialledAt;
    if (outcome.kind === 'reached') {
      if (this.#hasFormerCertificates(outcome)) return this.#goOn();
      this.#timing.reached(elapsedMs);
      return this.#connect(outcome, 'address');
    }
    this.#searchAtOrigin();
    if (outcome.kind === 'distrusted') {
      this.#goOn();
      return this.report({ code: 'UNAUTHENTICATED', text: outcome.text, by: 'us' });
    }
    this.#timing.unreached(elapsedMs);
    const isGone = outcome.kind === 'refused' && this.#dialled === this.#home;
    this.#goOn();
    this.#context.handlers.linkDown(this.peer.nodeId, this.#member, isGone);
  }

  #connect(address: ReachedAddress, foundBy: 'address' | 'origin'): void {
    const context = { ...this.#context, timing: this.#timing.current };
    const startedAt = context.clock.now();
    let isAnswered = false;
    const connection = new PeerConnection(this.peer.nodeId, address, context, this.#bulkRetries, {
      answered: (idleMs) => {
        isAnswered = true;
        this.#timing.answered(context.clock.now() - startedAt - idleMs);
      },
      up: (member, hello) => this.#up(member, hello),
      down: (rejection) => {
        if (!isAnswered && rejection === undefined) this.#timing.unanswered(context.clock.now() - startedAt);
        // Only a failure at a known address begins a search, so the back-off limits searches too.
        if (!isAnswered && foundBy === 'address') this.#searchAtOrigin();
        this.#down(rejection);
      },
    });
    this.#phase = { kind: 'connected', connection, target: address, isUp: false };
  }

  #up(member: MemberId, hello: Hello): void {
    if (this.#phase.kind !== 'connected') return;
    this.#phase.isUp = true;
    this.#member = member;
    this.#home = this.#dialled;
    this.#advertised = hello.address;
    this.#untried = [];
    this.#endSearch();
    this.#redialPause.reset();
    this.#context.handlers.linkUp(member, hello);
  }

  #down(rejection: Rejection | undefined): void {
    if (this.#phase.kind !== 'connected') return;
    const wasUp = this.#phase.isUp;
    // If the peer's process has ended, followers can start an election at once. A new connection attempt finds that
    // out.
    if (wasUp && this.#isRetryDue) this.#attempt();
    else this.#goOn();
    if (rejection !== undefined) this.report(rejection);
    if (wasUp || rejection === undefined) this.#context.handlers.linkDown(this.peer.nodeId, this.#member, false);
  }
}
