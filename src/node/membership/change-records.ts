import type { MemberId } from '../../../raft/index.ts';
import type { AdminChange, BeginChange, Command, CompleteChange } from '../../commands/index.ts';
import {
  type AdminRequest,
  adminCells,
  adminRequestOf,
  type CallIdentity,
  type ChangeRequest,
  type Failure,
  isChangeRequest,
} from '../../gateway/index.ts';
import type { RecordedChange } from '../../table/index.ts';
import type { Duty, DutyDeps } from '../duty.ts';
import { isReached, isTransferred, subjectsOf } from './change-goals.ts';
import { isSettled } from './member-view.ts';

const stopped: Failure = {
  code: 'NOT_READY',
  kind: 'partly-done',
  text: 'a later change of the same member or setting has stopped this one: see "holdfast members"',
};

const movedOn: Failure = {
  code: 'NOT_READY',
  kind: 'partly-done',
  text: 'leadership was transferred, and has moved again since: see "holdfast status"',
};

const forgotten: Failure = {
  code: 'NOT_READY',
  kind: 'outdated',
  text: 'too many other changes were made since this one was requested: see "holdfast members", and try again',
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
 */
export class ChangeRecords implements Duty {
  readonly #deps: DutyDeps;
  readonly #hasMoreToDo: (id: string) => boolean;
  /** The ids of the commands that are on their way through the log. */
  readonly #proposed = { 'begin-change': new Set<string>(), 'complete-change': new Set<string>() };
  /** The core has refused a record. It is asked again after the next sweep. */
  #isPaused = false;
  #unidentified = 0;

  /** `hasMoreToDo`: whether this leader works on the call, and knows of more than the members and settings show. */
  constructor(deps: DutyDeps, hasMoreToDo: (id: string) => boolean) {
    this.#deps = deps;
    this.#hasMoreToDo = hasMoreToDo;
  }

  /** For a request without one. It does not prevent a repetition, but stops earlier changes like any other. */
  newIdentity(): CallIdentity {
    this.#unidentified += 1;
    const id = [this.#deps.status().term, this.#unidentified]
      .map((part) => part.toString(16).padStart(16, '0'))
      .join('');
    return { id, since: Number.MAX_SAFE_INTEGER };
  }

  /** Undefined if the call has not begun. That is certain only once the leader has caught up. */
  recordOf({ id }: CallIdentity): RecordedChange | undefined {
    return this.#deps.table().adminChanges.get(id);
  }

  /** Why the call must not go on; undefined if it may, or is complete. */
  refusalOf(call: CallIdentity): Failure | undefined {
    const record = this.recordOf(call);
    if (record !== undefined) return record.state === 'stopped' ? stopped : undefined;
    return call.since < this.#deps.table().adminChanges.forgottenUpTo ? forgotten : undefined;
  }

  /** Asks for the record of a call, which `recordOf` soon has. Call it until then, while `settle` is true. */
  begin({ id }: CallIdentity, request: ChangeRequest, members: readonly MemberId[]): void {
    if (this.#isPaused) return;
    this.#write({ kind: 'begin-change', id, subjects: subjectsOf(request), request: textOf(request), members });
  }

  /**
   * Records a transfer of leadership, which stops all earlier ones, or returns why it must not be made. Nobody waits for that
   * record, because a leader may be replaced for the very reason that it cannot commit. The next leader gets it with the log, and
   * completes it if it is the one that was asked for.
   */
  beginTransfer(call: CallIdentity, to: string | undefined): Failure | undefined {
    const refusal = this.recordOf(call)?.state === 'complete' ? movedOn : this.refusalOf(call);
    if (refusal !== undefined) return refusal;
    const request = JSON.stringify(adminCells({ kind: 'transfer', term: this.#deps.status().term, to, call }));
    this.#write({
      kind: 'begin-change',
      id: call.id,
      subjects: ['leader'],
      request,
      members: [this.#deps.status().self],
    });
    return undefined;
  }

  /** Records the changes that have reached their goals. Returns whether all have been, so that the next change may be made. */
  settle(): boolean {
    const { table, status: statusOf } = this.#deps;
    const unfinished = [...table().adminChanges.unfinished];
    if (unfinished.length === 0) return true;
    const status = statusOf();
    if (!status.leads || !isSettled(status)) return false;
    const membership = { configuration: status.configuration, settings: table().memberSettings };
    const reached = unfinished.filter((change) => {
      const request = requestOf(change);
      if (request?.kind === 'transfer') return isTransferred(request.to, change.members, status.self);
      if (request === undefined || !isChangeRequest(request)) return false;
      return isReached(request, change.members, membership) && !this.#hasMoreToDo(change.id);
    });
    for (const { id } of this.#isPaused ? [] : reached) this.#write({ kind: 'complete-change', id });
    return reached.length === 0;
  }

  /** The leader knows that the call has nothing left to do, even if a member that it was to replace has come back. */
  complete({ id }: CallIdentity): void {
    if (!this.#isPaused) this.#write({ kind: 'complete-change', id });
  }

  caughtUp(): void {
    this.settle();
  }

  /** An urgent change, such as that of a leader which stops, should not have to wait for a record. */
  sweep(): void {
    this.#isPaused = false;
    this.settle();
  }

  executed(command: Command): void {
    if (command.kind === 'begin-change' || command.kind === 'complete-change')
      this.#proposed[command.kind].delete(command.id);
  }

  #write(command: BeginChange | CompleteChange): void {
    const { propose, wake } = this.#deps;
    const proposed = this.#proposed[command.kind];
    if (proposed.has(command.id)) return;
    proposed.add(command.id);
    propose(command, () => {
      proposed.delete(command.id);
      this.#isPaused = true;
    });
    wake();
  }
}

/** What a request asks for, without the identity of its call. */
export const textOf = (request: ChangeRequest): string => JSON.stringify(adminCells({ ...request, call: undefined }));

/** Undefined if the text is no request. */
function requestOf({ request }: AdminChange): AdminRequest | undefined {
  try {
    return adminRequestOf([...JSON.parse(request)]);
  } catch {
    return undefined;
  }
}
