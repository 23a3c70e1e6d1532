import { BackupReader } from '../../../src/api/provider/backups.ts';
import { type Fact, factField, factText } from '../../../src/commands/index.ts';
import { LockError } from '../../../src/errors.ts';
import {
  type BackupPage,
  backupPageOf,
  type Consistency,
  errorFor,
  type Gateway,
  type Query,
} from '../../../src/gateway/index.ts';
import type { Table } from '../../../src/table/index.ts';
import type { NodeSimulation } from './node-simulation.ts';

/** Takes backups in small pages. O20: each has exactly the facts that the table had at its log index. */
export class Backups {
  readonly #simulation: NodeSimulation;
  /** By cluster and log index: the facts as one text. Most entries change none, and share the text of the one before. */
  readonly #tables = new Map<string, string>();
  #latest = '';

  constructor(simulation: NodeSimulation) {
    this.#simulation = simulation;
    simulation.onApplied = (nodeId, index, table) => this.#record(nodeId, index, table);
  }

  /** Calls `done` only if the node gives all pages. */
  ofNode(nodeId: string, first: Query & { readonly kind: 'backup' }, done: (facts: readonly Fact[]) => void): void {
    const runtime = this.#simulation.cluster.runtime(nodeId);
    const pages: BackupPage[] = [];
    const ask = (query: Query): void =>
      runtime.query(query, (outcome) => {
        const page = outcome.ok ? backupPageOf(outcome.value) : undefined;
        if (!outcome.ok || page === undefined) return;
        pages.push(page);
        const texts = pages.flatMap(({ facts }) => facts);
        if (page.hasMore) return ask({ ...first, from: texts.length, consistency: 'local' });
        this.#check(nodeId, outcome.clusterId, pages);
        done(texts.map((text) => factField(text, 'a fact')));
      });
    ask(first);
  }

  /** Reads as `backup` of a provider does, while the client may change its node or its cluster. */
  async ofClient(gateway: Gateway, consistency: Consistency): Promise<void> {
    const simulation = this.#simulation;
    const reader = new BackupReader(
      { soon: (run) => void simulation.time.at(0, run), wall: () => simulation.now },
      (query) =>
        new Promise((resolve, reject) =>
          gateway.query(query, (outcome) => (outcome.ok ? resolve(outcome) : reject(errorFor(outcome.failure)))),
        ),
    );
    try {
      const { clusterId, pages } = await reader.read(consistency);
      this.#check('a client', clusterId, pages);
      if (pages.length > 1) simulation.count('backups of several pages through a client');
    } catch (error) {
      if (!(error instanceof LockError)) throw error;
    }
  }

  #record(nodeId: string, index: number, table: Table): void {
    const key = `${this.#simulation.cluster.runtime(nodeId).summary().clusterId} ${index}`;
    if (this.#tables.has(key)) return;
    const { counters, others } = table.facts();
    const text = [counters, ...others].map(factText).join('\n');
    if (text !== this.#latest) this.#latest = text;
    this.#tables.set(key, this.#latest);
  }

  #check(reader: string, clusterId: string | undefined, pages: readonly BackupPage[]): void {
    const simulation = this.#simulation;
    const index = pages[0]?.index;
    simulation.trace(reader, 'has a backup', index);
    const expected = this.#tables.get(`${clusterId} ${index}`);
    const found = pages.flatMap(({ facts }) => facts).join('\n');
    const text = (): string => `the backup of ${reader} at index ${index} has\n${found}\ninstead of\n${expected}`;
    simulation.check(() => simulation.checker.assert(found === expected, 'O20', text));
  }
}
