import { loadBackupFormat } from '../../../src/api/provider/index.ts';
import { knownLevels } from '../../../src/commands/index.ts';
import { assertRule } from '../violation.ts';
import { World, type WorldOptions } from './world.ts';

/** A world whose nodes are embedded in applications with the public interface. */
export class ProviderWorld extends World {
  constructor(nodeIds: readonly string[], options: WorldOptions) {
    super(nodeIds, options);
    this.cluster.failed = (nodeId, { text }) => this.journal.violate('exception', `${nodeId} has stopped: ${text}`);
  }

  /** Starts all nodes, and raises the feature level as far as they know it, or to `level`. */
  async found(level: number = knownLevels.max): Promise<void> {
    const { cluster, nodeIds } = this;
    // Virtual time must not run on while a module is loaded.
    await loadBackupFormat();
    for (const nodeId of nodeIds) this.start(nodeId);
    await this.until(() => this.areReady(), 30_000);
    const known = Math.min(level, ...[...cluster.levelsOf.values()].map(({ max }) => max));
    const isRaised = (): boolean =>
      this.areReady() && nodeIds.every((nodeId) => cluster.runtime(nodeId).level >= known);
    for (let attempt = 0; !isRaised(); attempt += 1) {
      assertRule(attempt < 30, 'L1', () => 'a new cluster has no lasting leader');
      const leader = this.leader();
      if (leader !== undefined)
        cluster.runtime(leader).administer({ kind: 'need-level', level: known }, () => undefined);
      await this.until(isRaised, 1_000);
    }
  }

  override start(nodeId: string): void {
    this.forgetCalls(nodeId);
    this.hosts.start(nodeId);
  }

  override kill(nodeId: string): void {
    this.hosts.kill(nodeId);
  }

  override stop(nodeId: string, done: () => void): void {
    this.spawn(() => this.hosts.node(nodeId).close().then(done));
  }
}
