import {
  type Command,
  type OperatorAction,
  type SessionId,
  type TableEvent,
  type UnguardedCommand,
  withoutGuard,
} from '../../commands/index.ts';
import type { LossCause } from '../../gateway/index.ts';
import { invariant } from '../../platform/index.ts';
import type { Table } from '../../table/index.ts';
import { type Circumstances, LossMemory } from './loss-memory.ts';

/**
 * Records losses. The event `lost` names only the lock and the session. This class adds the holder from the table, and the
 * cause from the command that is being executed.
 */
export class LossRecorder {
  readonly memory: LossMemory = new LossMemory();
  #table: Table;
  #command: Command | undefined;
  /** Of the latest loss, if the current command caused it. */
  #circumstances: Circumstances | undefined;
  /** Whether the table has never executed a command. */
  #isNew = true;

  constructor(table: Table) {
    this.#table = table;
    this.replacedBy(table);
  }

  /** Call it before each command is executed. `stamp`: the time of its entry. */
  begins(command: Command, stamp: number): void {
    if (this.#isNew) this.memory.mayLackUpTo(stamp);
    this.#isNew = false;
    this.#command = command;
    this.#circumstances = undefined;
  }

  onLost({ name, token, session }: TableEvent & { readonly kind: 'lost' }): void {
    if (this.#circumstances?.session !== session) this.#circumstances = this.#circumstancesOf(session);
    // Attaching a sticky hold that had no session takes it from nobody.
    if (session === 0 && this.#circumstances.cause === 'handed-over') return;
    this.memory.add(name, token, this.#circumstances);
  }

  /** The table comes from a checkpoint or snapshot, which does not tell what was lost before it. */
  replacedBy(table: Table): void {
    this.#table = table;
    this.#isNew = table.appliedIndex === 0;
    if (!this.#isNew) this.memory.mayLackUpTo(table.stamp);
  }

  /** A session that ends is still in the table while its holds are lost. */
  #circumstancesOf(session: SessionId): Circumstances {
    invariant(this.#command !== undefined, 'a hold is lost only by a command');
    const command = withoutGuard(this.#command);
    const { views, appliedIndex: index, stamp: time } = this.#table;
    const { label = '', node = null, ttlMs = 0 } = views.sessionView(session) ?? {};
    return {
      session,
      label,
      node,
      ttlMs,
      index,
      time,
      cause: causes[command.kind] ?? 'unknown',
      by: this.#by(command),
    };
  }

  #by(command: UnguardedCommand): OperatorAction | null {
    if ('actor' in command) return { session: command.session, actor: command.actor, reason: command.reason };
    if (command.kind !== 'take-over') return null;
    const { session } = command;
    return { session, actor: this.#table.views.sessionView(session)?.label || `session ${session}`, reason: '' };
  }
}

const causes: Partial<Record<UnguardedCommand['kind'], LossCause>> = {
  expire: 'expired',
  'abandon-session': 'abandoned',
  close: 'closed',
  started: 'superseded',
  overdue: 'overdue',
  abandon: 'overdue',
  'end-session': 'session-closed',
  'force-release': 'force-released',
  steal: 'stolen',
  'take-over': 'handed-over',
};
