import { isDeepStrictEqual } from 'node:util';
import type { Entry, LogIndex } from '../../../raft/index.ts';
import { type Command, type SessionId, type TableEvent, withoutGuard } from '../../../src/commands/index.ts';
import type { Loss } from '../../../src/gateway/index.ts';
import type { LossReader } from '../../../src/node/observer.ts';
import { decodeBatch } from '../../../src/node/state/batch-codec.ts';
import type { InvariantChecker } from '../invariant-checker.ts';

type Holder = Pick<Loss, 'label' | 'node' | 'ttlMs'>;
type Lost = TableEvent & { readonly kind: 'lost' };

/** What one process has executed. */
export interface ExecutedLosses {
  /** The newest first. */
  readonly losses: Loss[];
  index: LogIndex;
}

const nobody: Holder = { label: '', node: null, ttlMs: 0 };
const all = { kind: 'losses', prefix: '', isExact: false, withinMs: undefined, limit: 10_000 } as const;

/**
 * O19: a node remembers exactly the losses in the entries that its process has executed, each with holder and cause. It
 * does not claim to remember the time of the entries that a checkpoint or snapshot has replaced.
 */
export class LossMemoryChecker {
  readonly #checker: InvariantChecker;
  readonly #holders = new Map<SessionId, Holder>();
  /** By log index: the losses of the entry, and the time of the last command up to it. */
  readonly #entries = new Map<LogIndex, { readonly losses: readonly Loss[]; readonly time: number }>();

  constructor(checker: InvariantChecker) {
    this.#checker = checker;
  }

  newCluster(): void {
    this.#holders.clear();
    this.#entries.clear();
  }

  applied(process: ExecutedLosses, entry: Entry, events: readonly TableEvent[], memory: LossReader): void {
    const known = this.#entries.get(entry.index) ?? this.#read(entry, events);
    this.#entries.set(entry.index, known);
    const hasSkipped = entry.index > process.index + 1;
    process.index = entry.index;
    if (known.losses.length === 0 && !hasSkipped) return;
    for (const loss of known.losses) process.losses.unshift(loss);
    const { losses, since } = memory.read(all, Number.MAX_SAFE_INTEGER);
    this.#checker.assert(isDeepStrictEqual(losses, process.losses), 'O19', () =>
      JSON.stringify({ index: entry.index, remembered: losses, expected: process.losses }),
    );
    for (const _ of known.losses) this.#checker.count('remembered losses');
    if (!hasSkipped) return;
    const skippedUpTo = this.#entries.get(entry.index - 1)?.time ?? 0;
    this.#checker.assert(since >= skippedUpTo, 'O19', () => `losses up to ${skippedUpTo} are unknown, not ${since}`);
    this.#checker.count('gaps in remembered losses');
  }

  #read({ kind, index, payload }: Entry, events: readonly TableEvent[]): { losses: readonly Loss[]; time: number } {
    const batch = kind === 'commands' ? decodeBatch(payload) : undefined;
    // The entry that dates a change of members has no commands.
    if (!batch?.commands.length) return { losses: [], time: this.#entries.get(index - 1)?.time ?? 0 };
    const { stamp: time, commands } = batch;
    const losses = events.flatMap((event, at): readonly Loss[] => {
      if (event.kind === 'session-opened') this.#opened(event, commands);
      if (event.kind !== 'lost' || (event.session === 0 && event.reason === 'handed-over')) return [];
      const { name, token, session } = event;
      const holder = this.#holders.get(session) ?? nobody;
      return [{ name, token, session, ...holder, index, time, ...causeOf(event, events.slice(at + 1), commands) }];
    });
    return { losses, time };
  }

  #opened({ session, nonce, ttlMs }: TableEvent & { kind: 'session-opened' }, commands: readonly Command[]): void {
    const open = commands.find((command) => command.kind === 'open' && command.nonce === nonce);
    if (open?.kind === 'open') this.#holders.set(session, { label: open.label, node: open.home?.node ?? null, ttlMs });
  }
}

/** The nodes take the cause from the command. This takes it from the events, as far as they tell it. */
function causeOf(lost: Lost, later: readonly TableEvent[], commands: readonly Command[]): Pick<Loss, 'cause' | 'by'> {
  const { session, reason, by = null } = lost;
  if (reason !== undefined) return { cause: reason, by };
  if (by !== null) return { cause: isSteal(by.session, later, commands) ? 'stolen' : 'force-released', by };
  const ended = later.find((event) => event.kind === 'session-ended' && event.session === session);
  if (ended?.kind !== 'session-ended') return { cause: 'none', by: null };
  if (ended.by !== undefined) return { cause: 'session-closed', by: ended.by };
  const closing = commands.find(
    (command) => (command.kind === 'close' || command.kind === 'abandon-session') && command.session === session,
  );
  return { cause: ended.end === 'closed' && closing?.kind === 'abandon-session' ? 'abandoned' : ended.end, by: null };
}

/** The answer to the operator tells which of its requests was executed. Other answers of it may be grants to its waiters. */
function isSteal(operator: SessionId, later: readonly TableEvent[], commands: readonly Command[]): boolean {
  const orders = commands
    .map(withoutGuard)
    .filter((command) => command.kind === 'steal' || command.kind === 'force-release')
    .filter(({ session }) => session === operator);
  const answered = later.flatMap((event) =>
    event.kind === 'answered' && event.session === operator
      ? orders.filter(({ sequence }) => sequence === event.sequence)
      : [],
  );
  return answered[0]?.kind === 'steal';
}
