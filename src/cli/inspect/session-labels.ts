import type { HoldfastClient } from '../../api/provider/index.ts';
import type { ClusterEvent } from '../../gateway/index.ts';
import { visible } from '../output/visible.ts';

/** The most labels that are remembered. The oldest ones are forgotten first. */
const labelsMax = 100_000;

/** The labels of sessions, to show people who did something. Without `load` it knows none. */
export class SessionLabels {
  readonly #labels: Map<number, string> = new Map();
  #isLoaded = false;

  /** A client without the permission to see sessions gets their numbers. */
  async load(client: HoldfastClient): Promise<void> {
    this.#isLoaded = true;
    const list = await client.sessions({ consistency: 'local' }).catch(() => undefined);
    for (const { session, label } of list?.sessions ?? []) this.#labels.set(session, label);
  }

  /** Takes the label of a new session from its event. */
  follow(event: ClusterEvent): void {
    if (!this.#isLoaded || event.kind !== 'session-opened') return;
    this.#labels.set(event.session, event.label);
    const [oldest] = this.#labels.keys();
    if (this.#labels.size > labelsMax && oldest !== undefined) this.#labels.delete(oldest);
  }

  textOf(session: number): string {
    const label = this.#labels.get(session) ?? '';
    return label === '' ? `session ${session}` : visible(label);
  }
}
