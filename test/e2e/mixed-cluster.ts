import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { checkJournals } from '../linearizability/journals.ts';
import { ProcessGroup } from '../support/process-group.ts';
import { Subprocess } from '../support/subprocess.ts';

const present = fileURLToPath(new URL('../..', import.meta.url));

/** What a node runs: the release, or the code of this repository. */
export type Version = 'released' | 'present';

/** An embedded node that holds a lock of its own; it says when it has it and is a member, and closes at SIGTERM. */
const script = `
  const [entry, options] = process.argv.slice(1);
  const { Holdfast } = await import(entry);
  const settings = JSON.parse(options);
  const node = await Holdfast.open(settings);
  process.once('SIGTERM', () => void node.close().then(() => process.exit(0)));
  await node.acquireLock('node/' + settings.nodeId);
  while (settings.join === 'auto' && node.role === 'client') await new Promise((resolve) => node.once('role', resolve));
  console.log('ready');`;

/** Processes with a node each, every one of them of either version, over directories that stay. */
export class MixedCluster implements AsyncDisposable {
  /** Further options of nodes that start with the present version, by node id. */
  readonly presentOptions: Map<string, object> = new Map();
  /** The options that name the first addresses. All processes get the same. */
  readonly #membership: object;
  /** Where each node listens. */
  readonly #addresses: Map<string, string>;
  /** Empty unless the cluster is a fleet. */
  readonly #notFounders: readonly string[];
  readonly #roots: Readonly<Record<Version, string>>;
  readonly #processes = new ProcessGroup();

  /** With `founders`, the processes have `join: 'auto'`. Otherwise all of `members` form the cluster. */
  constructor(members: Readonly<Record<string, string>>, released: string, founders?: readonly string[]) {
    const addresses = Object.entries(members).filter(([id]) => founders?.includes(id));
    this.#membership = founders === undefined ? { members } : { join: 'auto', founders: Object.fromEntries(addresses) };
    this.#addresses = new Map(Object.entries(members));
    this.#notFounders = Object.keys(members).filter((id) => founders?.includes(id) === false);
    this.#roots = { released, present };
  }

  /** Resolves once the node serves and holds its own lock. */
  async start(id: string, version: Version): Promise<void> {
    const entry = pathToFileURL(join(this.#roots[version], 'dist', 'src', 'index.js')).href;
    const options = {
      nodeId: id,
      dataDir: this.#processes.pathOf(id),
      journal: this.#journal(id),
      listen: this.#addresses.get(id),
      ...this.#membership,
      ...(version === 'present' ? this.presentOptions.get(id) : {}),
      limits: { checkpointEntries: 64, keptEntries: 64 },
    };
    const args = ['--input-type=module', '-e', script, entry, JSON.stringify(options)];
    try {
      await this.#processes.add(id, new Subprocess(args)).nextLine();
    } catch (error) {
      throw new Error(`node ${id} of the ${version} version did not start: ${error}`);
    }
  }

  /** Stops the node as an operator would, and starts it on its directory with that version, at `address` if it is given. */
  async move(id: string, version: Version, address?: string): Promise<void> {
    await this.#processes.get(id).kill('SIGTERM');
    if (address !== undefined) this.#addresses.set(id, address);
    await this.start(id, version);
  }

  /** The contradictions between the debug traces of all nodes and all their runs. */
  disagreements(): readonly string[] {
    const traces = this.#processes.names.map((id) => readFileSync(this.#journal(id), 'utf8'));
    const { violations, states } = checkJournals(traces, this.#notFounders);
    if (states === 0 && violations.length === 0) return ['no table was compared'];
    return violations.map(({ rule, text }) => `${rule}: ${text}`);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#processes[Symbol.asyncDispose]();
  }

  #journal(id: string): string {
    return this.#processes.pathOf(`${id}.jsonl`);
  }
}
