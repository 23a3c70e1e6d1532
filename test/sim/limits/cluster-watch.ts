import type { Entry } from '../../../raft/index.ts';
import {
  type Answer,
  leaseLimitMs,
  type TableEvent,
  type UnguardedCommand,
  withoutGuard,
} from '../../../src/commands/index.ts';
import type { LockHandle } from '../../../src/index.ts';
import { decodeBatch } from '../../../src/node/state/batch-codec.ts';
import type { Table } from '../../../src/table/index.ts';
import { LimitOracle, type Sample } from './limit-oracle.ts';
import type { LimitWorld } from './limit-world.ts';
import { SessionOracle } from './session-oracle.ts';

const sampleMs = 50;

interface BoundedHold {
  /** It stays the same through an upgrade. */
  readonly id: string;
  readonly ms: number;
  isOrphaned: boolean;
}

/**
 * Tells the oracles when limits begin and end, as the first node applies each entry, and whether commits can succeed. It
 * reads no timer of a node, and sends no request that could wake one.
 */
export class ClusterWatch {
  readonly limits: LimitOracle;
  /** By name: the `maxHold` of all holds of that lock. */
  readonly maxHolds: Map<string, number> = new Map();
  readonly handles: LockHandle[] = [];
  readonly #world: LimitWorld;
  readonly #sessions: SessionOracle;
  /** By token. */
  readonly #holds = new Map<number, BoundedHold>();
  /** By id: whether a table still has this delay or result. No event shows their ends. */
  readonly #rows = new Map<string, (table: Table) => boolean>();
  /** By node: the last entry that it has applied. */
  readonly #applied = new Map<string, number>();
  /** The requests that have begun or extended a limit. A repetition gets the same answer, but must have no effect. */
  readonly #executed = new Set<string>();
  #leader: Sample['leader'];
  #index = 0;
  #indexAtLastSample = 0;
  #loggedMs = 0;
  /** Whether a limit has run since the last time record. */
  #hadLimit = false;
  /** How many short time records may still come. A single node has two from its stop until its next start is logged. */
  #stopTimeRecords = 0;

  /** The latest run of a single node that logs its downtime, with two more such records before its start. */
  #run = 0;

  constructor(world: LimitWorld, { countsDowntime = false } = {}) {
    this.#world = world;
    this.limits = new LimitOracle(world);
    this.#sessions = new SessionOracle(world);
    world.cluster.observerOf = (nodeId) => ({
      stepped: () => undefined,
      asked: (_, { role, term }) => {
        if (role === 'leader' && term > (this.#leader?.term ?? 0)) this.#leader = { nodeId, term };
        else if (role !== 'leader' && this.#leader?.nodeId === nodeId) this.#leader = undefined;
      },
      began: (_, { checkpoint }, run) => {
        if (countsDowntime) [this.#run, this.#stopTimeRecords] = [run, this.#stopTimeRecords + 2];
        this.#reload(nodeId, 'a restart', checkpoint.position.index);
      },
      installed: ({ position }) => this.#reload(nodeId, 'a snapshot', position.index),
      applied: (entry, events, table) => {
        this.#applied.set(nodeId, entry.index);
        if (entry.index > this.#index) this.#onCommitted(entry, events, table);
      },
    });
    const stop = world.stop.bind(world);
    world.stop = (nodeId, done) => {
      if (world.nodeIds.length === 1) this.#stopTimeRecords = 2;
      stop(nodeId, done);
    };
    this.#sampleSoon();
  }

  /** The limits that run, and the holds with `maxHold` that have not begun. */
  get open(): readonly string[] {
    return [...new Set([...this.limits.running, ...[...this.#holds.values()].map(({ id }) => id)])];
  }

  #reload(nodeId: string, cause: 'a restart' | 'a snapshot', index: number): void {
    this.#applied.set(nodeId, index);
    this.limits.reload(nodeId, cause);
  }

  #sampleSoon(): void {
    this.#world.time.at(sampleMs, () => {
      const sample = this.#sample();
      this.limits.pass(sample);
      this.#sessions.pass(sample);
      this.#indexAtLastSample = this.#index;
      this.#sampleSoon();
    });
  }

  #sample(): Sample {
    const { cluster, nodeIds, faults } = this.#world;
    const isAway = (id: string): boolean =>
      !cluster.isAlive(id) ||
      cluster.clock(id).isStopped ||
      !cluster.runtime(id).isReady ||
      faults.stallMsOf(id) > 0 ||
      (this.#applied.get(id) ?? 0) < this.#indexAtLastSample;
    const [leader, away] = [this.#leader, nodeIds.filter(isAway)];
    const commits = leader !== undefined && !away.includes(leader.nodeId) && 2 * away.length < nodeIds.length;
    return { ms: sampleMs, away, leader: commits ? leader : undefined };
  }

  #onCommitted(entry: Entry, events: readonly TableEvent[], table: Table): void {
    this.#index = entry.index;
    if (entry.kind !== 'commands') return;
    this.#hadLimit ||= this.limits.running.length > 0;
    const commands = decodeBatch(entry.payload).commands.map(withoutGuard);
    for (const command of commands) if (command.kind === 'time-passed') this.#onTimeRecord(command);
    if (
      this.#world.faults.stopping.size === 0 &&
      commands.some((each) => each.kind === 'started' && each.run >= this.#run)
    )
      this.#stopTimeRecords = 0;
    const effective = commands.filter((command) => !hasMissedItsHold(command, commands, events));
    for (const event of events) this.#onEvent(event, effective, table);
    for (const command of commands) {
      if (command.kind === 'overdue' && table.views.isCurrent(command))
        this.#world.count('extensions that raced an expiry');
    }
    for (const [id, isIn] of this.#rows) {
      if (isIn(table)) continue;
      this.#rows.delete(id);
      this.limits.expire(id);
    }
    this.#beginOrphans();
  }

  /** Each time record widens the bound of T2, so needless ones must not pass. */
  #onTimeRecord({ fromMs, ms }: { readonly fromMs: number; readonly ms: number }): void {
    const isUsual = ms >= 1_000 && this.#hadLimit;
    const isOfStop = !isUsual && this.#stopTimeRecords > 0 && (this.#hadLimit || this.limits.running.length > 0);
    if (isOfStop) this.#world.count('time records at the stop of a single node');
    // A usual one can become due while the node closes its sessions.
    if (isOfStop) this.#stopTimeRecords -= 1;
    if (fromMs !== this.#loggedMs || !(isUsual || isOfStop)) {
      this.#world.journal.violate('T2', `a time record of ${ms} ms from ${fromMs} ms was needless`);
    }
    this.#loggedMs += ms;
    this.#hadLimit = false;
    this.limits.timeRecord(this.#world.commitMs);
  }

  #beginOrphans(): void {
    for (const { id, ms, isOrphaned } of this.#holds.values()) {
      if (!isOrphaned || this.limits.running.includes(id)) continue;
      this.#world.count('holds that begin as orphans', id);
      this.limits.begin(id, 'maxHold', ms);
    }
  }

  #onEvent(event: TableEvent, commands: readonly UnguardedCommand[], table: Table): void {
    if (event.kind === 'session-opened') {
      const open = commands.find((command) => 'nonce' in command && command.nonce === event.nonce);
      if (open !== undefined && 'label' in open) this.#sessions.opened(event.session, open.label);
    } else if (event.kind === 'session-ended') this.#sessions.ended(event.session, event.end === 'expired');
    else if (event.kind === 'answered') {
      const { session, sequence, answer } = event;
      const request = commands.find(
        (each) => 'sequence' in each && each.session === session && each.sequence === sequence,
      );
      if (request !== undefined) this.#onSecured(request, answer);
      if (request?.kind === 'publish') this.#onPublished(request, table);
      const hold = request?.kind === 'begun' && answer.kind === 'begun' ? this.#holds.get(request.token) : undefined;
      if (hold !== undefined) this.limits.begin(hold.id, 'maxHold', hold.ms);
    } else if (event.kind === 'delayed') {
      // A later delay of the same lock replaces the former one.
      const id = `lockDelay of ${event.name}`;
      this.limits.cancel(id);
      this.limits.begin(id, 'lockDelay', event.delayMs);
      this.#rows.set(id, ({ views }) => Boolean(views.inspect(event.name)?.lockDelay));
    } else if ('token' in event) this.#onHoldEvent(event, commands);
  }

  #onSecured(request: UnguardedCommand, answer: Answer): void {
    if (!('sequence' in request) || (answer.kind !== 'leased' && answer.kind !== 'extended')) return;
    const key = `${request.session} ${request.sequence}`;
    if (this.#executed.has(key)) return;
    this.#executed.add(key);
    if (request.kind === 'extend') {
      const hold = this.#holds.get(request.token);
      if (hold === undefined) return;
      this.limits.begin(hold.id, 'maxHold', hold.ms);
      this.limits.extend(hold.id, request.ms);
    } else if (answer.kind === 'leased' && 'ttlMs' in request && request.ttlMs > 0) {
      const [id, ms] = [`${request.name} (token ${answer.token})`, leaseLimitMs(request.ttlMs)];
      if (request.kind === 'take-lease') this.limits.begin(id, 'lease', ms);
      else this.limits.extend(id, ms);
    }
  }

  #onPublished({ name, token, keepMs }: Extract<UnguardedCommand, { kind: 'publish' }>, table: Table): void {
    const isKept = ({ views }: Table): boolean =>
      views.result(name)?.token === token && views.result(name)?.isKept === true;
    if (!isKept(table)) return;
    const id = `keepFor of ${name} (token ${token})`;
    this.limits.begin(id, 'keepFor', keepMs);
    this.#rows.set(id, isKept);
  }

  #onHoldEvent(event: Extract<TableEvent, { token: number }>, commands: readonly UnguardedCommand[]): void {
    const { kind, name, token } = event;
    if (kind === 'released' && event.session === 0) {
      const isReleased = commands.some((each) => each.kind === 'release-lease' && each.token === token);
      return this.limits[isReleased ? 'cancel' : 'expire'](`${name} (token ${token})`);
    }
    const ms = this.maxHolds.get(name);
    if (kind === 'orphaned' || (kind === 'lost' && event.by === undefined)) this.#checkHolder(name, token);
    if (ms === undefined) return;
    this.#world.journal.note(name, `${kind} ${token}`);
    if (kind === 'granted')
      this.#holds.set(token, { id: `maxHold of ${name} (token ${token})`, ms, isOrphaned: false });
    const hold = this.#holds.get(kind === 'converted' ? event.had : token);
    if (hold === undefined) return;
    if (kind === 'orphaned') hold.isOrphaned = true;
    if (kind === 'converted') {
      this.#holds.delete(event.had);
      this.#holds.set(token, hold);
    }
    if (kind !== 'lost' && kind !== 'released') return;
    this.#holds.delete(token);
    const isOverdue = kind === 'lost' && commands.some((each) => each.kind === 'overdue' && each.token === token);
    if (!isOverdue) return this.limits.cancel(hold.id);
    this.limits.expire(hold.id);
    this.#world.count(`maxHold ends: ${name.split('/')[0]}`);
  }

  /** T5. It looks after the turn of the node, because `isHeld` can run listeners. */
  #checkHolder(name: string, token: number): void {
    const handle = this.handles.find(({ fencingToken }) => fencingToken === token);
    if (handle === undefined) return;
    this.#world.count('losses that a holder must have noticed');
    this.#world.time.at(0, () => {
      if (handle.isHeld)
        this.#world.journal.violate('T5', `${name} (token ${token}) has ended, and its holder relies on it`);
    });
  }
}

/**
 * Whether this is an `overdue` that has left its hold in place, as after an extension, so that the holder has given it up in the same
 * entry. Both end a hold with the same event, but an `abandon` is only answered with `released` if it finds the hold.
 */
function hasMissedItsHold(
  command: UnguardedCommand,
  commands: readonly UnguardedCommand[],
  events: readonly TableEvent[],
): boolean {
  if (command.kind !== 'overdue') return false;
  const releases = events.flatMap((each) => (each.kind === 'answered' && each.answer.kind === 'released' ? each : []));
  return commands.some(
    (each) =>
      each.kind === 'abandon' &&
      each.token === command.token &&
      releases.some(({ session, sequence }) => session === each.session && sequence === each.sequence),
  );
}
