import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { LockInspection, LockSummary, RegisterEntry, SessionView } from '../../src/index.ts';
import type { TimeMark } from '../../storage/index.ts';
import { temporaryDirectory } from '../support/directory.ts';

export const releases = [
  '0.1.0',
  '0.2.0',
  '0.3.0',
  '0.4.0',
  '0.5.0',
  '0.6.0',
  '0.7.0',
  '0.8.0',
  '0.9.0',
  '0.10.0',
  '0.11.0',
] as const;

export type Release = (typeof releases)[number];

/** The highest feature level that each release knows. Its samples were written at that level, except those of some fleets. */
export const levelOf: Readonly<Record<Release, number>> = {
  '0.1.0': 1,
  '0.2.0': 3,
  '0.3.0': 5,
  '0.4.0': 5,
  '0.5.0': 6,
  '0.6.0': 6,
  '0.7.0': 6,
  '0.8.0': 7,
  '0.9.0': 7,
  '0.10.0': 7,
  '0.11.0': 7,
};

const fileOf = (release: Release, name: string): string =>
  fileURLToPath(new URL(`../golden/${release}/${name}`, import.meta.url));

/** The data directories of one cluster of a release. */
export interface Directories {
  readonly release: Release;
  readonly name: `${'one-node' | 'three-nodes' | 'fleet'}-${'killed' | 'stopped'}`;
}

/** Of clusters with `members`, and of single nodes. */
export const plainDirectories: readonly Directories[] = releases.flatMap((release): readonly Directories[] => [
  { release, name: 'one-node-killed' },
  { release, name: 'one-node-stopped' },
  { release, name: 'three-nodes-killed' },
  { release, name: 'three-nodes-stopped' },
]);

/** Of clusters with `join: 'auto'`. */
export const fleetDirectories: readonly Directories[] = [
  { release: '0.2.0', name: 'fleet-killed' },
  { release: '0.2.0', name: 'fleet-stopped' },
  { release: '0.3.0', name: 'fleet-killed' },
  { release: '0.3.0', name: 'fleet-stopped' },
  { release: '0.4.0', name: 'fleet-killed' },
  { release: '0.4.0', name: 'fleet-stopped' },
  { release: '0.5.0', name: 'fleet-killed' },
  { release: '0.5.0', name: 'fleet-stopped' },
  { release: '0.6.0', name: 'fleet-killed' },
  { release: '0.6.0', name: 'fleet-stopped' },
  { release: '0.7.0', name: 'fleet-killed' },
  { release: '0.7.0', name: 'fleet-stopped' },
  { release: '0.8.0', name: 'fleet-killed' },
  { release: '0.8.0', name: 'fleet-stopped' },
  { release: '0.9.0', name: 'fleet-killed' },
  { release: '0.9.0', name: 'fleet-stopped' },
  { release: '0.10.0', name: 'fleet-killed' },
  { release: '0.10.0', name: 'fleet-stopped' },
  { release: '0.11.0', name: 'fleet-killed' },
  { release: '0.11.0', name: 'fleet-stopped' },
];

/** What the release knew of a data directory that it had written. */
export interface StateOfNode {
  readonly clusterId: string;
  readonly incarnation: string;
  readonly run: number;
  readonly term: number;
  readonly base: number;
  readonly checkpoint: number;
  readonly lastIndex: number;
  /** First letters of the stored rows. */
  readonly rows: string;
  /** Of the table with the whole log applied. */
  readonly digest: string;
}

/** The files next to the directories of a cluster. */
export interface Recorded {
  readonly addresses: Readonly<Record<string, string>>;
  readonly limits: { readonly checkpointEntries: number; readonly keptEntries: number };
  /** What the nodes were opened with in place of `members`. */
  readonly options?: { readonly founders?: Readonly<Record<string, string>> };
  readonly state: Readonly<Record<string, StateOfNode>>;
  /** Of a single node, since 0.10.0. */
  readonly timeMark?: TimeMark;
  readonly answers: {
    readonly locks: readonly LockSummary[];
    readonly inspections: Readonly<Record<string, Omit<LockInspection, 'appliedIndex'>>>;
    readonly sessions: readonly SessionView[];
    readonly register: RegisterEntry;
  };
}

export const recorded = ({ release, name }: Directories): Recorded =>
  JSON.parse(readFileSync(fileOf(release, `${name}.json`), 'utf8'));

/** A copy of the data directories of a cluster, each called after its node; it is gone after the block. */
export class DirectoriesCopy implements Disposable {
  readonly #directory = temporaryDirectory();
  readonly #folder: string = this.#directory.path;

  constructor({ release, name }: Directories) {
    // Without paths, because the tar of Git for Windows takes a drive for a host.
    execFileSync('tar', ['-xzf', '-'], { cwd: this.#folder, input: readFileSync(fileOf(release, `${name}.tar.gz`)) });
  }

  of(nodeId: string): string {
    return join(this.#folder, nodeId);
  }

  [Symbol.dispose](): void {
    this.#directory.remove();
  }
}

const linesOf = (release: Release, file: string): readonly string[] =>
  readFileSync(fileOf(release, file), 'utf8')
    .split('\n')
    .filter((line) => line !== '');

/** An entry of the release's log, and the digest of the release's table after it. */
export interface LoggedEntry {
  readonly index: number;
  readonly term: number;
  readonly kind: 'noop' | 'configuration' | 'commands';
  readonly payload: string;
  readonly chain: number;
  readonly digest: string;
}

/** A whole log of a release. */
export interface Log {
  readonly release: Release;
  readonly file: string;
}

export const logs: readonly Log[] = [
  { release: '0.1.0', file: 'log.jsonl' },
  { release: '0.2.0', file: 'log.jsonl' },
  { release: '0.2.0', file: 'fleet-log.jsonl' },
  { release: '0.3.0', file: 'log.jsonl' },
  { release: '0.3.0', file: 'fleet-log.jsonl' },
  { release: '0.4.0', file: 'log.jsonl' },
  { release: '0.4.0', file: 'fleet-log.jsonl' },
  { release: '0.5.0', file: 'log.jsonl' },
  { release: '0.5.0', file: 'fleet-log.jsonl' },
  { release: '0.6.0', file: 'log.jsonl' },
  { release: '0.6.0', file: 'fleet-log.jsonl' },
  { release: '0.7.0', file: 'log.jsonl' },
  { release: '0.7.0', file: 'fleet-log.jsonl' },
  { release: '0.8.0', file: 'log.jsonl' },
  { release: '0.8.0', file: 'fleet-log.jsonl' },
  { release: '0.9.0', file: 'log.jsonl' },
  { release: '0.9.0', file: 'fleet-log.jsonl' },
  { release: '0.10.0', file: 'log.jsonl' },
  { release: '0.10.0', file: 'fleet-log.jsonl' },
  { release: '0.11.0', file: 'log.jsonl' },
  { release: '0.11.0', file: 'fleet-log.jsonl' },
];

export const loggedEntries = ({ release, file }: Log): readonly LoggedEntry[] =>
  linesOf(release, file).map((line) => JSON.parse(line));

/** The lines of a backup of the release's `one-node-stopped`. Release 0.1.0 makes no backups. */
export const backupOf = (release: Exclude<Release, '0.1.0'>): readonly string[] => linesOf(release, 'backup.jsonl');

/** A message as the release sent it. */
export interface WireSample {
  readonly kind: string;
  readonly value: unknown;
  readonly bytes: Buffer;
}

export const wireSamples = (release: Release): readonly WireSample[] =>
  linesOf(release, 'wire.jsonl').map((line) => {
    const { kind, value, hex }: { readonly kind: string; readonly value: unknown; readonly hex: string } =
      JSON.parse(line);
    return { kind, value: revived(value), bytes: Buffer.from(hex, 'hex') };
  });

/** JSON has neither bytes nor undefined. */
function revived(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(revived);
  if (typeof value !== 'object' || value === null) return value;
  const fields = Object.entries(value);
  const [tag, hex] = fields.map(([, field]) => field);
  if (!('$' in value)) return Object.fromEntries(fields.map(([name, field]) => [name, revived(field)]));
  return tag === 'undefined' ? undefined : new Uint8Array(Buffer.from(String(hex), 'hex'));
}
