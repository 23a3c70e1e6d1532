import type { MemberId } from '../../../raft/index.ts';
import {
  type AdminChange,
  adminChangesLevel,
  type BeginChange,
  type Command,
  type CompleteChange,
} from '../../commands/index.ts';
import {
  adminCells,
  adminRequestOf,
  type CallIdentity,
  type ChangeRequest,
  type Failure,
  isChangeRequest,
} from '../../gateway/index.ts';
import { AdminChanges, type RecordedChange } from '../../table/index.ts';
import type { Duty, DutyDeps } from '../duty.ts';
import { isReached, subjectsOf } from './change-goals.ts';
import { isSettled } from './member-view.ts';

const stopped: Failure = {
  code: 'NOT_READY',
  kind: 'partly-done',
  text: 'a later change of the same member or setting has stopped this one: see "holdfast members"',
};

const forgotten: Failure = {
  code: 'NOT_READY',
  kind: 'partly-done',
  text: 'too many other changes were made since this one was called: see "holdfast members", and try again',
};

/**
 * Lets a call of an administrator act at most once, however often and however late its request arrives. Without it:
 *
 *   1. A call removes the member `c`, and its answer is lost.
 *   2. A new node joins as `c`.
 *   3. The client repeats its request, which removes that one too.
 *
 * So the leader records each call before its first step, and again when it is complete. No log entry can hold both the last step
 * and that record, and a leader can fail in between. So the next leader looks which unfinished changes have reached their goals,
 * and makes no other change until it has recorded them.
 *
 * Below feature level 7 the lock table has no such records, so the leader keeps them in memory for its term.
 */
export class ChangeRecords implements Duty {
  readonly #deps: DutyDeps;
  readonly #ofTerm = new AdminChanges();
  /** The ids of the commands that are on their way through the log. */
  readonly #proposed = { 'begin-change': new Set<string>(), 'complete-change': new Set<string>() };
  #unidentified = 0;

  constructor(deps: DutyDeps) {
    this.#deps = deps;
  }

  /** For the request of an earlier release. It does not prevent a repetition, but stops earlier changes like any other. */
  newIdentity(): CallIdentity {
    this.#unidentified += 1;
    const id = [this.#deps.status().term, this.#unidentified]
      .map((part) => part.toString(16).padStart(16, '0'))
      .join('');
    return { id, since: this.#deps.table().appliedIndex };
  }

  /** Undefined if the call has not begun. That is certain only once the leader has caught up. */
  recordOf({ id }: CallIdentity): RecordedChange | undefined {
    return this.#deps.table().adminChanges.get(id) ?? this.#ofTerm.get(id);
  }

  /** Why the call must not go on; undefined if it may, or is complete. */
  refusalOf(call: CallIdentity): Failure | undefined {
    const record = this.recordOf(call);
    if (record !== undefined) return record.state === 'stopped' ? stopped : undefined;
    return call.since < this.#deps.table().adminChanges.forgottenUpTo ? forgotten : undefined;
  }

  /** Asks for the record of a call, which `recordOf` then has, at once or soon. Call it until then, while `settle` is true. */
  begin({ id }: CallIdentity, request: ChangeRequest, members: readonly MemberId[]): void {
    this.#write({ kind: 'begin-change', id, subjects: subjectsOf(request), request: textOf(request), members });
  }

  /**
   * Records a transfer of leadership, which stops all earlier ones. Nobody waits for that record, because a leader may be replaced
   * for the very reason that it cannot commit. Its successor gets the record with the rest of the log.
   */
  beginTransfer({ id }: CallIdentity): void {
    this.#write({
      kind: 'begin-change',
      id,
      subjects: ['leader'],
      request: JSON.stringify(['transfer', id]),
      members: [],
    });
  }

  /** Records the changes that have reached their goals. Returns whether all have been, so that the next change may be made. */
  settle(): boolean {
    const { table, status: statusOf } = this.#deps;
    const unfinished = [...table().adminChanges.unfinished, ...this.#ofTerm.unfinished];
    if (unfinished.length === 0) return true;
    const status = statusOf();
    if (!status.leads || !isSettled(status)) return false;
    const membership = { configuration: status.configuration, settings: table().memberSettings };
    const reached = unfinished.filter((change) => {
      const request = requestOf(change);
      return request !== undefined && isReached(request, change.members, membership);
    });
    for (const { id } of reached) this.#write({ kind: 'complete-change', id });
    return reached.every(({ id }) => this.#ofTerm.get(id) !== undefined);
  }

  /** An urgent change, such as that of a leader which stops, should not have to wait for a record. */
  sweep(): void {
    this.settle();
  }

  executed(command: Command): void {
    if (command.kind === 'begin-change' || command.kind === 'complete-change')
      this.#proposed[command.kind].delete(command.id);
  }

  #write(command: BeginChange | CompleteChange): void {
    const { table, propose, wake } = this.#deps;
    if (table().level < adminChangesLevel || this.#ofTerm.get(command.id) !== undefined) {
      return this.#ofTerm.apply(command, table().appliedIndex);
    }
    const proposed = this.#proposed[command.kind];
    if (proposed.has(command.id)) return;
    proposed.add(command.id);
    propose(command, () => proposed.delete(command.id));
    wake();
  }
}

/** What a request asks for, without the identity of its call. */
export const textOf = (request: ChangeRequest): string => JSON.stringify(adminCells({ ...request, call: undefined }));

/** The inverse of `textOf`. Undefined for a transfer of leadership, which has no lasting goal. */
function requestOf({ request }: AdminChange): ChangeRequest | undefined {
  try {
    const read = adminRequestOf([...JSON.parse(request)]);
    return read !== undefined && isChangeRequest(read) ? read : undefined;
  } catch {
    return undefined;
  }
}
