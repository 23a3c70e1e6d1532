import { fileURLToPath } from 'node:url';
import type { Entry, LogWrite, Position, SnapshotHead } from '../../../raft/index.ts';
import { encodeChunk } from '../../../storage/format/chunk.ts';
import { addChunk, noChunks } from '../../../storage/index.ts';
import { Subprocess } from '../../support/subprocess.ts';
import { needsPosix } from '../../systems.ts';
import { genesis, headAt, positionOf, start } from '../samples.ts';
import { type ExpectedStates, genesisState, type LogState, stateAfter, type TableState } from './store-recorder.ts';

const program = fileURLToPath(new URL('../programs/steps.mjs', import.meta.url));
const built = fileURLToPath(new URL('../../../dist/unbundled/storage/index.js', import.meta.url));

/** An operation on a store. `programs/steps.mjs` reads it as a line of JSON. */
interface Step {
  readonly kind: 'open' | 'form' | 'raise' | 'write' | 'checkpoint' | 'receive' | 'use up descriptors';
  readonly [field: string]: unknown;
}

const atFirst = { logs: 1, tables: 1 };

const base64 = (text: string | Uint8Array): string => Buffer.from(text).toString('base64');

/** Operations for a separate process, and the expected states after each of them. */
export class Script {
  readonly #steps: Step[] = [{ kind: 'open' }, { kind: 'form', genesis }];
  /** The number of expected states of log and table after each step. */
  readonly #states: { readonly logs: number; readonly tables: number }[] = [atFirst, atFirst];
  readonly #logs: LogState[] = [genesisState];
  readonly #tables: TableState[] = [{ table: 1, position: start, rows: {} }];

  get length(): number {
    return this.#steps.length;
  }

  get log(): LogState {
    return this.#logs.at(-1) ?? genesisState;
  }

  get last(): Position {
    return this.log.entries.at(-1) ?? this.log.base;
  }

  at(index: number): Position {
    const entry = this.log.entries.find((candidate) => candidate.index === index);
    if (entry === undefined) throw new Error(`no entry ${index}`);
    return positionOf(entry);
  }

  write(changes: Partial<LogWrite>): void {
    const table = changes.install === undefined ? this.log.table : this.log.table + 1;
    this.#logs.push(stateAfter(this.log, changes, table));
    const entries = changes.entries?.map((entry: Entry) => ({ ...entry, payload: base64(entry.payload) }));
    this.#add({ kind: 'write', ...changes, entries });
  }

  checkpoint(position: Position, rows: Readonly<Record<string, string>>): void {
    const former = this.#tables.findLast(({ table }) => table === this.log.table)?.rows ?? {};
    this.#tables.push({ table: this.log.table, position: positionOf(position), rows: { ...former, ...rows } });
    const packed = Object.entries(rows).map(([key, value]) => ({ key: base64(key), value: base64(value) }));
    this.#add({ kind: 'checkpoint', head: headAt(position), rows: packed });
  }

  /** Receives a snapshot row by row, and installs it. */
  install(position: Position, rows: Readonly<Record<string, string>>): void {
    const head: SnapshotHead = headAt(position);
    const chunks = Object.entries(rows).map(([key, value]) =>
      encodeChunk([{ key: Buffer.from(key), value: Buffer.from(value) }]),
    );
    this.#add({ kind: 'receive', head, chunks: chunks.map(base64), total: chunks.reduce(addChunk, noChunks) });
    // It takes effect with the write that installs it. Until then the log refers to another table.
    this.#tables.push({ table: this.log.table + 1, position: positionOf(position), rows });
    this.write({ install: { snapshot: head, keepsSuffix: false } });
  }

  raiseLevel(level: number): void {
    this.#add({ kind: 'raise', level });
  }

  useUpDescriptors(): void {
    this.#add({ kind: 'use up descriptors' });
  }

  /** The expected states after this number of acknowledged steps. Later steps may exist or not. */
  expectedAfter(steps: number): ExpectedStates {
    const { logs, tables } = this.#states[steps - 1] ?? atFirst;
    const acknowledged = logs - 1;
    return { logs: this.#logs, tables: this.#tables, floor: acknowledged, acknowledged, checkpointed: tables - 1 };
  }

  /** The operations as lines. In the step of `kill`, the process kills itself after this number of event loop turns. */
  lines(kill?: { readonly step: number; readonly turns: number }): string {
    return this.#steps
      .map((step, at) => JSON.stringify(at === kill?.step ? { ...step, killedAfterTurns: kill.turns } : step))
      .join('\n');
  }

  #add(step: Step): void {
    this.#steps.push(step);
    this.#states.push({ logs: this.#logs.length, tables: this.#tables.length });
  }
}

/** The result of a process. */
export interface ProcessResult {
  /** The number of acknowledged steps. */
  readonly acknowledged: number;
  /** The error of the store, if a step failed. */
  readonly error: string | undefined;
  /** Whether the process was killed before it finished. */
  readonly isKilled: boolean;
}

/** Runs `lines` in a process that uses `dataDir`. `limits` is a shell command that sets its limits or variables. */
export async function runSteps(dataDir: string, lines: string, limits = ':'): Promise<ProcessResult> {
  needsPosix('sh');
  const args = ['-c', `${limits}; exec "$0" "$@"`, process.execPath, program, built, dataDir];
  const subprocess = new Subprocess(args, { program: 'sh', stdio: ['pipe', 'pipe', 'inherit'] });
  subprocess.child.stdin?.end(`${lines}\n`);
  const ending = await subprocess.end();
  let acknowledged = 0;
  let error: string | undefined;
  for (const line of subprocess.out) {
    if (line.startsWith('error')) error = line;
    else acknowledged = Number(line) + 1;
  }
  return { acknowledged, error, isKilled: ending === 'SIGKILL' };
}
