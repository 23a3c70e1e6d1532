import type { LockLostError } from '../../src/errors.ts';
import type { Failure } from '../../src/gateway/index.ts';
import type { Clock } from '../../src/platform/index.ts';
import type { Hold } from '../../src/session/holds/hold.ts';
import type { AcquireOutcome, PendingCall, SessionLimits } from '../../src/session/index.ts';
import { SessionPool } from '../../src/session/session-pool.ts';
import { simulatedTimings } from '../../src/testing/simulated-cluster.ts';
import { type AcquireSpec, acquireParams } from '../acquire-params.ts';
import { FaultyGateway } from '../api/faulty-gateway.ts';
import { countingRandom, VirtualClock } from '../api/virtual-clock.ts';
import { InstantCluster } from './instant-cluster.ts';

/** The default session TTL in milliseconds. */
export const ttlMs = 10_000;

/** A process with its own clock. `events` has the events of its holds in order. */
export class Process {
  readonly gateway: FaultyGateway;
  readonly pool: SessionPool;
  readonly events: string[] = [];

  constructor(
    cluster: InstantCluster,
    clock: Clock,
    ttl = ttlMs,
    outage?: () => Failure | undefined,
    limits?: SessionLimits,
  ) {
    this.gateway = new FaultyGateway(cluster.node, clock);
    const random = countingRandom();
    const nonce = String(processes);
    processes += 1;
    this.pool = new SessionPool({
      gateway: this.gateway,
      clock,
      // Only the first 16 digits tell processes and their groups of sessions apart.
      random: { u32: random.u32, hex: (bytes) => (nonce.padStart(8, '0') + random.hex(4)).padEnd(2 * bytes, '0') },
      ttlMs: ttl,
      label: 'p',
      isHome: false,
      outage,
      limits,
    });
  }

  acquire(name: string, request: { limitMs?: number; waits?: boolean } = {}): PendingAcquire {
    return new PendingAcquire(this, { name, waits: request.waits ?? true, limitMs: request.limitMs });
  }
}

let processes = 0;

/** An acquire and its outcome. */
export class PendingAcquire {
  outcome: AcquireOutcome | undefined;
  readonly acquisition: PendingCall;

  constructor(process: Process, request: AcquireSpec) {
    this.acquisition = process.pool.acquire(acquireParams(request), (outcome) => {
      this.outcome = outcome;
      if (outcome.kind !== 'granted') return;
      outcome.hold.listen({
        jeopardy: () => process.events.push('jeopardy'),
        recovered: () => process.events.push('recovered'),
        lost: (error: LockLostError) => process.events.push(`lost:${error.reason}`),
      });
    });
  }

  get hold(): Hold {
    if (this.outcome?.kind !== 'granted') throw new Error(`not granted but ${JSON.stringify(this.outcome)}`);
    return this.outcome.hold;
  }

  get summary(): string {
    const { outcome } = this;
    if (outcome === undefined) return 'open';
    if (outcome.kind === 'given-up') return `given-up:${outcome.why.kind}:${outcome.outcome}`;
    if (outcome.kind === 'failed') return 'code' in outcome.error ? `failed:${outcome.error.code}` : 'failed';
    return outcome.kind;
  }
}

/** A simulated cluster, and a function that adds processes. */
export const simulatedProcesses = (ttl = ttlMs, nodeIds: readonly string[] = ['a']) => {
  const clock = new VirtualClock();
  // A leader notices an expired session up to two heartbeat intervals late. Its clock gains that much in a TTL, so that
  // the delay cannot hide a holder that gives up too late.
  const timings = { ...simulatedTimings, heartbeatIntervalMs: ttl / 200 };
  const cluster = new InstantCluster(nodeIds, { time: clock.time, timings, clockRate: 1.01 });
  const process = () => new Process(cluster, clock, ttl);
  const holders = (name: string) => cluster.table.views.inspect(name)?.holders.map((holder) => holder.token) ?? [];
  return { clock, cluster, process, holders };
};
