import { ProviderWorld } from '../world/provider-world.ts';
import type { LimitConditions } from './conditions.ts';

/** The delay of each message of a distant client, in milliseconds. */
const distantMs = 100;

/** A world with the clocks, links and versions that a seed of this layer has drawn. */
export class LimitWorld extends ProviderWorld {
  readonly conditions: LimitConditions;
  /** How long a commit takes without faults: a round trip and two writes. */
  readonly commitMs: number;
  readonly distant: Set<string> = new Set();
  /** By client: called before each message from or to it is delivered. */
  readonly onMessage: Map<string, () => void> = new Map();

  constructor(conditions: LimitConditions) {
    const { rates, faults } = conditions;
    const limits = faults.includes('snapshots') ? { checkpointEntries: 3, keptEntries: 0 } : {};
    super(Object.keys(rates), { ...conditions, limits });
    const { cluster } = this;
    this.conditions = conditions;
    const linkMs = this.stream('network').pick([1, 2, 8]);
    this.commitMs = 2 * linkMs + 2;
    cluster.linkMs = (from, to) => (this.distant.has(from) || this.distant.has(to) ? distantMs : linkMs);
    cluster.arriving = (from, to, _, deliver) => {
      (this.onMessage.get(from) ?? this.onMessage.get(to))?.();
      deliver();
    };
    for (const [nodeId, rate] of Object.entries(rates)) {
      cluster.clockRates.set(nodeId, rate);
    }
  }

  override close(): Promise<void> {
    this.onMessage.clear();
    return super.close();
  }
}
