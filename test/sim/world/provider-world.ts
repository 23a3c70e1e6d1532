import { loadBackupFormat } from '../../../src/api/provider/index.ts';
import { assertRule } from '../violation.ts';
import { World, type WorldOptions } from './world.ts';

/** A world whose nodes are embedded in applications with the public interface. */
export class ProviderWorld extends World {
  constructor(nodeIds: readonly string[], options: WorldOptions) {
    super(nodeIds, options);
    this.cluster.failed = (nodeId, { text }) => this.journal.violate('exception', `${nodeId} has stopped: ${text}`);
  }

  /** Starts all nodes, and waits until they are ready. */
  async found(): Promise<void> {
    // Virtual time must not run on while a module is loaded.
    await loadBackupFormat();
    for (const nodeId of this.nodeIds) this.start(nodeId);
    assertRule(await this.until(() => this.areReady(), 60_000), 'L1', () => 'a new cluster has no lasting leader');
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
