import { membersOf, nodeIdOf } from '../../../raft/index.ts';
import type { MemberRole } from '../../../src/gateway/index.ts';
import { RandomStream } from '../../../src/testing/index.ts';
import { around, recur } from '../world/fault-plan.ts';
import { deadAfterMs } from './member-conditions.ts';
import { type Change, named } from './member-effects.ts';
import { requestChange } from './member-requests.ts';
import type { NodeNemesis } from './nemesis.ts';
import type { NodeSimulation } from './node-simulation.ts';

/**
 * Changes the members while faults occur. It mostly does what the machines need, and otherwise anything that the manual
 * allows. It does not wait for answers, so requests overlap as those of several people would.
 */
export class Administrator {
  readonly #simulation: NodeSimulation;
  readonly #nemesis: NodeNemesis;
  readonly #stream: RandomStream;

  constructor(simulation: NodeSimulation, nemesis: NodeNemesis) {
    this.#simulation = simulation;
    this.#nemesis = nemesis;
    this.#stream = new RandomStream(simulation.conditions.seed, 'administrator');
  }

  start(): void {
    const { administration } = this.#simulation.conditions;
    if (administration !== undefined)
      recur(this.#simulation, this.#stream, { fault: () => this.#act(), every: around(administration.everyMs) });
  }

  /** Whether the run is long enough for automatic changes. They need a policy and standbys, and must be left some work. */
  get #reliesOnPolicy(): boolean {
    return this.#simulation.conditions.administration?.hasLongTimeouts === true;
  }

  #act(): void {
    const { machines, nodeIds, memberChecker } = this.#simulation;
    const settings = memberChecker.history.settings.at(-1);
    if (settings === undefined) return;
    if (this.#reliesOnPolicy && !settings.replacesDead && this.#stream.chance(0.6)) return this.#setPolicy(true);
    const outside = nodeIds.filter((id) => !machines.absent.has(id) && !this.#isSoundMember(id));
    if (outside.length > 0 && this.#stream.chance(0.7)) return this.#letIn(this.#stream.pick(outside), outside);
    if (!this.#reliesOnPolicy || this.#stream.chance(0.15)) this.#changeAnything();
  }

  #isSoundMember(nodeId: string): boolean {
    const { machines, memberChecker } = this.#simulation;
    const { current } = memberChecker.history;
    return (
      current !== undefined && membersOf(current).some(({ id }) => nodeIdOf(id) === nodeId && machines.isSound(id))
    );
  }

  #letIn(nodeId: string, outside: readonly string[]): void {
    const { cluster, machines, memberChecker } = this.#simulation;
    const hasData = machines.damaged.has(nodeId) || cluster.disks.get(nodeId)?.image.log !== undefined;
    if (hasData) {
      if (!machines.canSpare(nodeId)) return;
      machines.renew(nodeId);
    }
    if (named(memberChecker.history.current?.voters ?? [], nodeId) !== undefined) {
      if (!hasData) this.#request({ kind: 'replace', nodeId });
      return;
    }
    const nodeIds = [...new Set([nodeId, this.#stream.chance(0.3) ? this.#stream.pick(outside) : nodeId])];
    this.#request({ kind: 'add', nodeIds, role: this.#anyRole() });
  }

  #changeAnything(): void {
    const stream = this.#stream;
    const { nodeIds } = this.#simulation;
    const nodeId = stream.pick(nodeIds);
    const kind = stream.pick(['remove', 'leave', 'resize', 'policy', 'add'] as const);
    switch (kind) {
      case 'remove': {
        const second = stream.chance(0.2) ? stream.pick(nodeIds) : nodeId;
        return this.#request({ kind, nodeIds: [...new Set([nodeId, second])], force: stream.chance(0.7) });
      }
      case 'leave':
        return this.#leave(nodeId);
      case 'resize':
        return this.#request({ kind, voters: stream.pick([1, 2, 3, 3, 3, 4, 5, 5]) });
      case 'policy':
        return this.#setPolicy(this.#anySetting());
      case 'add':
        return this.#request({ kind, nodeIds: [nodeId], role: this.#anyRole() });
      default:
        kind satisfies never;
    }
  }

  #anyRole(): MemberRole {
    if (this.#reliesOnPolicy && this.#stream.chance(0.6)) return 'standby';
    return this.#stream.pick(['voter', 'voter', 'standby', 'observer']);
  }

  /** On, off or unchanged. */
  #anySetting(): boolean | undefined {
    return this.#stream.chance(0.3) ? undefined : this.#stream.chance(0.5);
  }

  #setPolicy(replacesDead: boolean | undefined): void {
    const hasAutoVoters = this.#anySetting();
    this.#request({ kind: 'policy', hasAutoVoters, replacesDead, deadAfterMs });
  }

  /** As `close({ leave: true })` does, the node asks for itself, and stops whatever the answer is. */
  #leave(nodeId: string): void {
    const simulation = this.#simulation;
    const { cluster } = simulation;
    if (!this.#runs(nodeId)) return;
    const runtime = cluster.runtime(nodeId);
    const stop = (): void => {
      if (cluster.runtime(nodeId) === runtime) this.#nemesis.strike('stop', nodeId);
    };
    requestChange(simulation, { kind: 'leave', nodeId }, { at: nodeId, done: () => cluster.time.at(0, stop) });
  }

  #request(change: Change): void {
    const { cluster, nodeIds } = this.#simulation;
    // Also a node that only believes that it leads.
    const able = nodeIds.filter((id) => this.#runs(id) && cluster.runtime(id).status().leader !== undefined);
    if (able.length === 0) return;
    const leaders = able.filter((id) => cluster.runtime(id).status().role === 'leader');
    const at = this.#stream.pick(leaders.length > 0 && this.#stream.chance(0.4) ? leaders : able);
    requestChange(this.#simulation, change, { at });
  }

  #runs(nodeId: string): boolean {
    const { cluster } = this.#simulation;
    return cluster.isAlive(nodeId) && !cluster.clock(nodeId).isStopped && cluster.failures(nodeId).length === 0;
  }
}
