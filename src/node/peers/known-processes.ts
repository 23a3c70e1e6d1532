import { type MemberId, memberId } from '../../../raft/index.ts';
import type { Started } from '../../commands/index.ts';
import { BoundedMap } from '../../platform/index.ts';
import type { Hello } from '../../transport/index.ts';

export interface NodeProcess {
  readonly incarnation: string;
  readonly run: number;
  readonly boot: string;
}

/** What the lock table has recorded of a node: its newest process, and the incarnations that started before. */
export interface RecordedNode extends NodeProcess {
  readonly retired?: readonly string[];
}

interface KnownProcess extends NodeProcess {
  /** Whether its data directory belonged to the cluster. */
  readonly hasJoined: boolean;
}

/** The most data directories that are remembered. The one met longest ago is dropped first. */
const directoriesMax = 1_000;

/**
 * The newest process of each data directory that has connected to this node, or whose start was in its log when it
 * started. The lock table records processes too, but only once a leader has committed them. Until then, an old copy of a
 * data directory could pass for the original, and vote a second time in a term.
 */
export class KnownPeerProcesses {
  readonly #newest = new BoundedMap<MemberId, KnownProcess>(directoriesMax);
  readonly #recorded: (nodeId: string) => RecordedNode | undefined;

  constructor(recorded: (nodeId: string) => RecordedNode | undefined) {
    this.#recorded = recorded;
  }

  /** The peer was accepted. */
  met({ nodeId, incarnation, run, boot, clusterId }: Hello): void {
    const member = memberId(nodeId, incarnation);
    // A handshake that a process began while it was blank can arrive after a later one.
    const hasJoined = clusterId !== undefined || this.#newest.get(member)?.hasJoined === true;
    this.#newest.set(member, { incarnation, run, boot, hasJoined });
  }

  /** The log has this start. Call it in the order of the log, because the first of two processes of a run counts. */
  logged({ node, incarnation, run, boot }: Started): void {
    const process: KnownProcess = { incarnation, run, boot, hasJoined: true };
    const isRefused = this.#known(node, incarnation).some((known) => isOlder(process, known));
    if (!isRefused) this.#newest.set(memberId(node, incarnation), process);
  }

  /** Whether the lock table has recorded a start of this data directory. */
  hasStarted({ nodeId, incarnation }: Hello): boolean {
    return this.#recorded(nodeId)?.incarnation === incarnation || this.#isRetired(nodeId, incarnation);
  }

  /**
   * Why the peer must be using an old copy of its data directory, or a directory that another process uses as well;
   * undefined if nothing shows that.
   */
  proofOfCopy(hello: Hello): string | undefined {
    const { nodeId, incarnation, run, boot } = hello;
    const known = this.#known(nodeId, incarnation);
    const newer = known.find((process) => isOlder(hello, process));
    if (newer !== undefined)
      return `${nodeId} reports run ${run}, but the cluster has seen another process with run ${newer.run}`;
    if (hello.clusterId !== undefined) return undefined;
    // A directory never becomes blank again under the same incarnation, so the run does not matter.
    const hasJoinedBefore = known.some((process) => process.hasJoined && process.boot !== boot);
    if (!hasJoinedBefore && !this.#isRetired(nodeId, incarnation)) return undefined;
    return `${nodeId} is blank, but has been a member under the same incarnation`;
  }

  #isRetired(nodeId: string, incarnation: string): boolean {
    return this.#recorded(nodeId)?.retired?.includes(incarnation) === true;
  }

  #known(nodeId: string, incarnation: string): readonly KnownProcess[] {
    const recorded = this.#recorded(nodeId);
    const started =
      recorded?.incarnation === incarnation
        ? { incarnation, run: recorded.run, boot: recorded.boot, hasJoined: true }
        : undefined;
    return [started, this.#newest.get(memberId(nodeId, incarnation))].filter((process) => process !== undefined);
  }
}

const isOlder = ({ run, boot }: NodeProcess, known: NodeProcess): boolean =>
  run < known.run || (run === known.run && boot !== known.boot);
