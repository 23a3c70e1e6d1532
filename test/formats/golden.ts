import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { LockInspection, LockSummary, RegisterEntry, SessionView } from '../../src/index.ts';

const folder = fileURLToPath(new URL('../golden/0.1.0/', import.meta.url));

export type DirectoriesName = 'one-node-killed' | 'one-node-stopped' | 'three-nodes-killed' | 'three-nodes-stopped';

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
  readonly state: Readonly<Record<string, StateOfNode>>;
  readonly answers: {
    readonly locks: readonly LockSummary[];
    readonly inspections: Readonly<Record<string, Omit<LockInspection, 'appliedIndex'>>>;
    readonly sessions: readonly SessionView[];
    readonly register: RegisterEntry;
  };
}

export const recorded = (name: DirectoriesName): Recorded =>
  JSON.parse(readFileSync(join(folder, `${name}.json`), 'utf8'));

/** A copy of the data directories of a cluster, each called after its node; it is gone after the block. */
export class DirectoriesCopy implements Disposable {
  readonly #folder: string = mkdtempSync(join(tmpdir(), 'holdfast-golden-'));

  constructor(name: DirectoriesName) {
    execFileSync('tar', ['-xzf', join(folder, `${name}.tar.gz`), '-C', this.#folder]);
  }

  of(nodeId: string): string {
    return join(this.#folder, nodeId);
  }

  [Symbol.dispose](): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

const linesOf = (file: string): readonly string[] =>
  readFileSync(join(folder, file), 'utf8')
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

export const loggedEntries = (): readonly LoggedEntry[] => linesOf('log.jsonl').map((line) => JSON.parse(line));

/** A message as the release sent it. */
export interface WireSample {
  readonly kind: string;
  readonly value: unknown;
  readonly bytes: Buffer;
}

export const wireSamples = (): readonly WireSample[] =>
  linesOf('wire.jsonl').map((line) => {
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
