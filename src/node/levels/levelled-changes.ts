import type { CoreStatus, Term } from '../../../raft/index.ts';
import {
  type Command,
  commandTuple,
  type Founders,
  firstLevel,
  type LevelRange,
  levelHold,
  levelOfTuple,
  type MemberSettings,
} from '../../commands/index.ts';
import type { AdminOutcome, Failure, RaiseRequest, SealRequest } from '../../gateway/index.ts';
import type { Table } from '../../table/index.ts';
import { type MemberBelow, upgradePending } from './level-support.ts';
import { isFailure, type Step, sealStep } from './seal-steps.ts';

interface RaiseRequestsDeps {
  readonly table: () => Table;
  /** The levels that this node knows. */
  readonly levels: LevelRange;
  /** See `membersBelow`. */
  readonly below: (level: number) => readonly MemberBelow[];
  /** Adds a command to the log in this turn. `refused` is called if that is impossible. */
  readonly propose: (command: Command, refused: () => void) => void;
  /** The token above which a cluster begins that is founded now. */
  readonly firstToken: () => number;
  /** Requests a turn. */
  readonly wake: () => void;
}

/** What this class can be asked for: everything that first needs a higher level. */
export type LevelledRequest =
  | RaiseRequest
  | SealRequest
  | { readonly kind: 'seal' }
  | { readonly kind: 'founders'; readonly founders: Founders }
  | { readonly kind: 'settings'; readonly settings: MemberSettings };

type Status = Pick<CoreStatus, 'role' | 'term' | 'leads'>;

interface OpenRaise {
  readonly request: LevelledRequest;
  readonly done: (outcome: AdminOutcome) => void;
  /** Proposals of an earlier term may be lost. */
  readonly term: Term;
  /** The last command that was proposed for it. */
  proposed: Command['kind'] | undefined;
  readonly startedAt: number;
  /** Waits for the next sweep. */
  isPaused: boolean;
}

/** How long a new or restarted member may take to be connected, in milliseconds. */
const connectMsMax = 2_000;

/** The most requests that are under way. */
const openMax = 64;

const connection = (text: string): Failure => ({ code: 'CONNECTION', text });

/**
 * Raises the feature level and the counter of tokens, and seals and restores new clusters, at the leader. A request that needs a new level first raises the
 * level, if every member knows it. The command itself follows only when the raise was applied, so no entry ever comes
 * before the level that it needs. A request is complete when the table of this node shows its effect.
 */
export class RaiseRequests {
  readonly #deps: RaiseRequestsDeps;
  readonly #open = new Set<OpenRaise>();

  constructor(deps: RaiseRequestsDeps) {
    this.#deps = deps;
  }

  /** Call it only while this node leads, in this term. */
  start(
    request: LevelledRequest,
    { term, now }: { readonly term: Term; readonly now: number },
    done: (outcome: AdminOutcome) => void,
  ): void {
    if (this.#open.size >= openMax) {
      return done({ ok: false, failure: { code: 'OVERLOADED', text: `${openMax} such requests are under way` } });
    }
    this.#open.add({ request, done, term, proposed: undefined, startedAt: now, isPaused: false });
    this.#deps.wake();
  }

  /**
   * Call it within a turn, right before the gathered commands are added to the log. So no member can disconnect between
   * the check and the proposal. Requests wait until a new leader has applied its log: an old cluster would look new before.
   */
  propose(status: Status, now: number): void {
    if (this.#open.size === 0 || !status.leads) return;
    for (const raise of [...this.#open]) {
      const command = this.#next(raise.request);
      // `turnEnded` reports a failure.
      if (command === undefined || isFailure(command)) continue;
      if (command.kind === raise.proposed || !leads(raise, status)) continue;
      const below = command.kind === 'raise-level' ? this.#below(raise.request, command.level) : [];
      if (below.length > 0 && below.every(({ isConnected }) => !isConnected) && now - raise.startedAt < connectMsMax) {
        raise.isPaused = true;
        continue;
      }
      const refusal = command.kind === 'raise-level' ? this.#refusal(raise.request, command.level, below) : undefined;
      if (refusal !== undefined) {
        this.#end(raise, refusal);
        continue;
      }
      raise.proposed = command.kind;
      this.#deps.propose(command, () => this.#end(raise, connection('the leader cannot write now: try again')));
    }
  }

  /** Call it at the end of each turn. */
  turnEnded(status: Status): void {
    if (this.#open.size === 0 || (status.role === 'leader' && !status.leads)) return;
    for (const raise of [...this.#open]) {
      const command = this.#next(raise.request);
      if (command === undefined || isFailure(command)) this.#end(raise, command);
      else if (!leads(raise, status)) this.#end(raise, connection('the leader changed: try again'));
      else if (command.kind !== raise.proposed && !raise.isPaused) this.#deps.wake();
    }
  }

  /** Call it once per heartbeat interval. */
  sweep(): void {
    for (const raise of this.#open) {
      if (raise.isPaused) this.#deps.wake();
      raise.isPaused = false;
    }
  }

  /** This node stops. */
  close(): void {
    for (const raise of [...this.#open])
      this.#end(raise, connection('this node has stopped: try again at another one'));
  }

  /**
   * The members that may not know the level. Those of a new cluster with founders have agreed on that before they formed it,
   * so they need not be connected.
   */
  #below(request: LevelledRequest, level: number): readonly MemberBelow[] {
    const below = this.#deps.below(level);
    const isNew = request.kind === 'founders' && !this.#deps.table().hasHadSessions;
    return isNew ? below.filter(({ isConnected }) => isConnected) : below;
  }

  #refusal(request: LevelledRequest, level: number, below: readonly MemberBelow[]): Failure | undefined {
    if (below.length > 0) return upgradePending(level, below);
    if (level > this.#deps.levels.max) {
      const text = `this needs feature level ${level}, but the leader runs an earlier version of holdfast`;
      return { code: 'UPGRADE_PENDING', text: `${text}: upgrade it, then try again` };
    }
    const isHeld = this.#deps.table().views.inspect(levelHold.name)?.limit === levelHold.held;
    if (!isHeld || request.kind === 'level') return undefined;
    const text = `this needs feature level ${level}, but an administrator holds the level`;
    return { code: 'UPGRADE_PENDING', text: `${text}: run "holdfast level --raise" when no node has to go back` };
  }

  #next(request: LevelledRequest): Step {
    if (request.kind === 'level') return this.#levelCommand(this.#deps.levels.max);
    const command = this.#ownStep(request);
    if (command === undefined || isFailure(command)) return command;
    const raise = this.#levelCommand(levelOfTuple(commandTuple(command)));
    if (raise === undefined) return command;
    // A new cluster has no earlier version to return to, so it begins at the highest level that all members know.
    const isNew = request.kind === 'tokens' && this.#deps.firstToken() > 0 && !this.#deps.table().hasHadSessions;
    return (isNew ? this.#levelCommand(this.#commonLevel()) : undefined) ?? raise;
  }

  /** The highest level that all members are known to support. */
  #commonLevel(): number {
    let level = this.#deps.levels.max;
    while (level > firstLevel && this.#deps.below(level).length > 0) level -= 1;
    return level;
  }

  /** The next step of the request itself, whatever the level. */
  #ownStep(request: Exclude<LevelledRequest, { readonly kind: 'level' }>): Step {
    const table = this.#deps.table();
    if (request.kind === 'settings') return settingsCommand(request.settings, table);
    if (request.kind === 'tokens') return tokensCommand(request.above, table, this.#deps.firstToken);
    if (request.kind === 'founders') return foundersCommand(request.founders, table, this.#deps.firstToken);
    return sealStep(request, table, this.#deps.firstToken);
  }

  #levelCommand(level: number): Command | undefined {
    return this.#deps.table().level < level ? { kind: 'raise-level', level } : undefined;
  }

  #end(raise: OpenRaise, failure: Failure | undefined): void {
    if (!this.#open.delete(raise)) return;
    raise.done(failure === undefined ? { ok: true } : { ok: false, failure });
  }
}

/** The first raise of a new cluster decides its first token, also if an operator has asked for it. */
function tokensCommand(above: number, table: Table, firstToken: () => number): Command | undefined {
  if (table.lastToken >= above) return undefined;
  const isFirst = table.lastToken === 0 && !table.hasHadSessions;
  return { kind: 'raise-tokens', above: isFirst ? Math.max(above, firstToken()) : above };
}

/** A cluster that exists already keeps its small tokens. */
function foundersCommand(founders: Founders, table: Table, firstToken: () => number): Command | undefined {
  if (table.founders !== undefined) return undefined;
  return { kind: 'founders', ...founders, above: table.hasHadSessions ? 0 : firstToken() };
}

function settingsCommand(settings: MemberSettings, table: Table): Command | undefined {
  const command: Command = { kind: 'member-settings', ...settings };
  const present: Command = { kind: 'member-settings', ...table.memberSettings };
  return commandTuple(command).join('\n') === commandTuple(present).join('\n') ? undefined : command;
}

/** Whether this node still leads in the term in which the request came. */
const leads = (raise: OpenRaise, { role, term }: Status): boolean => role === 'leader' && term === raise.term;
