import { decodePeerRefusal, type PeerRefusalKind, waitsForAdmission } from '../../gateway/index.ts';
import type { Logger } from '../../platform/index.ts';
import type { RefusalCode, Rejection } from '../../transport/index.ts';
import { refusalMs } from '../health/thresholds.ts';
import type { PeerRegistry } from './peer-registry.ts';

interface BlankWaitDeps {
  readonly members: Pick<PeerRegistry, 'identity' | 'isBlank' | 'own' | 'peers' | 'claimedFrom'>;
  readonly logger: Logger;
  readonly now: () => number;
}

interface Refusal extends Rejection {
  readonly kind: PeerRefusalKind | undefined;
}

/** A peer and its last refusal; undefined if it does not answer. */
interface Answer {
  readonly nodeId: string;
  readonly address: string;
  readonly refusal: Refusal | undefined;
}

/** When the reason is logged first, and how often after that, in milliseconds. An ordinary start is over earlier. */
const logMs = { first: 10_000, again: 60_000 };

/** Says what a blank node waits for and what to do about it, from the answers of its peers. */
export class BlankWait {
  readonly #deps: BlankWaitDeps;
  readonly #refusals = new Map<string, { readonly refusal: Refusal; readonly at: number }>();
  #logAt: number;

  constructor(deps: BlankWaitDeps) {
    this.#deps = deps;
    this.#logAt = deps.now() + logMs.first;
  }

  /** A sentence without its subject, which is this node. */
  get reason(): string {
    const { own, claimedFrom } = this.#deps.members;
    const answers = this.#answers();
    const says = (code: RefusalCode): boolean => answers.some(({ refusal }) => refusal?.code === code);
    if (lackLeader(answers)) return 'waits to be admitted, but the members know no leader: see "holdfast status"';
    if (says('OTHER_INCARNATION')) return this.#admission('replace');
    if (says('UNKNOWN_MEMBER')) return this.#admission('members add');
    if (own.joins === true) return this.#withoutMember(answers);
    if (claimedFrom.length > 0) {
      const remedy =
        'check that they are running and that this node can reach them. Restart it only if that cluster is gone for good';
      return `will not start a new cluster, because members of an existing one have contacted it from ${claimedFrom.join(', ')}: ${remedy}`;
    }
    const obstacles = answers.filter(({ refusal }) => refusal?.kind !== 'awaits-agreement');
    return `waits until all first members are running and can reach each other${listOf(obstacles)}`;
  }

  /** An attempt to connect has failed; `rejection` is set if it was refused. Attempts follow each other all the time. */
  attemptFailed(nodeId: string, rejection: Rejection | undefined): void {
    const { members, logger } = this.#deps;
    if (!members.isBlank) return;
    const now = this.#deps.now();
    // This node refuses all callers. That says nothing about why it is refused itself.
    const isAnswer = rejection !== undefined && (rejection.by === 'peer' || rejection.code !== 'NOT_READY');
    if (isAnswer) {
      const refusal = { ...rejection, kind: decodePeerRefusal(nodeId, rejection.text) };
      this.#refusals.set(nodeId, { refusal, at: now });
    }
    if (now < this.#logAt) return;
    this.#logAt = now + logMs.again;
    logger.warn({ nodeId: members.identity.nodeId }, `this node is still blank: it ${this.reason}`);
  }

  #answers(): readonly Answer[] {
    const now = this.#deps.now();
    for (const [nodeId, { at }] of this.#refusals) if (now - at >= refusalMs) this.#refusals.delete(nodeId);
    return this.#deps.members
      .peers()
      .map(({ nodeId, address }) => ({ nodeId, address, refusal: this.#refusals.get(nodeId)?.refusal }));
  }

  #admission(command: 'replace' | 'members add'): string {
    return this.#deps.members.own.founders === undefined
      ? waitsForAdmission(command, this.#deps.members.identity.nodeId)
      : 'waits until the leader admits it: if that takes long, check with "holdfast status" that there is a leader';
  }

  /** This node only joins, and no member answers. */
  #withoutMember(answers: readonly Answer[]): string {
    if (this.#deps.members.own.founders !== undefined) {
      return `may not start a new cluster, and cannot reach any member of an existing one${listOf(answers)}`;
    }
    const flag = 'was started with --join (join: true), so it will not start a new cluster';
    const areBlank = answers.length > 0 && answers.every(({ refusal }) => refusal?.code === 'NOT_READY');
    const remedy =
      'check their data directories and volumes. If no cluster runs elsewhere and you want a new one, as for a restore, start all first members without --join';
    if (areBlank) return `${flag}, and all listed members are blank too: ${remedy}`;
    return `${flag}, and cannot reach any member of an existing one${listOf(answers)}: check that the members are running, and that this node can reach them`;
  }
}

/** Whether members have refused this node, and none of them knows a leader. */
function lackLeader(answers: readonly Answer[]): boolean {
  const kinds = answers.flatMap(({ refusal }) =>
    refusal?.code === 'OTHER_INCARNATION' || refusal?.code === 'UNKNOWN_MEMBER' ? [refusal.kind] : [],
  );
  return kinds.length > 0 && kinds.every((kind) => kind === 'leaderless');
}

const noteOn = ({ nodeId, address, refusal }: Answer): string =>
  refusal?.text ?? `${nodeId} does not answer at ${address}`;

const listOf = (answers: readonly Answer[]): string =>
  answers.length === 0 ? '' : ` (${answers.map(noteOn).join('; ')})`;
