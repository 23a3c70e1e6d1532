import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** Bytes that one data directory takes from its disk. */
export interface Space {
  readonly total: number;
  readonly log: number;
  /** There are two tables while a snapshot arrives. */
  readonly tables: number;
}

const intervalMs = 50;
const none: Space = { total: 0, log: 0, tables: 0 };

/** Samples data directories, and remembers the most that any one of them has taken. */
export class SpaceWatch implements Disposable {
  readonly #dataDirs: readonly string[];
  readonly #timer = setInterval(() => this.sample(), intervalMs);
  #peak = none;

  constructor(dataDirs: readonly string[]) {
    this.#dataDirs = dataDirs;
  }

  /** The largest of each figure at present. */
  sample(): Space {
    const present = this.#dataDirs.map(spaceOf).reduce(larger);
    this.#peak = larger(this.#peak, present);
    return present;
  }

  /** The largest of each figure since the previous call. */
  takePeak(): Space {
    this.sample();
    const peak = this.#peak;
    this.#peak = none;
    return peak;
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }
}

const larger = (a: Space, b: Space): Space => ({
  total: Math.max(a.total, b.total),
  log: Math.max(a.log, b.log),
  tables: Math.max(a.tables, b.tables),
});

function spaceOf(dataDir: string): Space {
  const space = { ...none };
  for (const name of namesIn(dataDir)) {
    const bytes = allocatedAt(join(dataDir, name));
    space.total += bytes;
    if (name === 'log' || name === 'segments') space.log += bytes;
    if (name.startsWith('table-')) space.tables += bytes;
  }
  return space;
}

/** Counts blocks, as `du` does, because segments of the log can be sparse. */
function allocatedAt(path: string): number {
  const found = statSync(path, { throwIfNoEntry: false });
  if (found === undefined) return 0;
  const names = found.isDirectory() ? namesIn(path) : [];
  return names.reduce((bytes, name) => bytes + allocatedAt(join(path, name)), found.blocks * 512);
}

function namesIn(folder: string): readonly string[] {
  try {
    return readdirSync(folder);
  } catch {
    // The node has not started yet, or has just removed this table.
    return [];
  }
}
