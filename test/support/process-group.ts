import { join } from 'node:path';
import { temporaryDirectory } from './directory.ts';
import type { Subprocess } from './subprocess.ts';

/** Processes by name, and a temporary directory for their files. Disposing of it kills them, and then removes that. */
export class ProcessGroup implements AsyncDisposable {
  readonly #directory = temporaryDirectory();
  readonly #latest = new Map<string, Subprocess>();
  /** Also those whose name a later one has taken. */
  readonly #all: Subprocess[] = [];

  get folder(): string {
    return this.#directory.path;
  }

  /** Of all that were started, whether or not they still run. */
  get names(): readonly string[] {
    return [...this.#latest.keys()];
  }

  /** A path in the directory. */
  pathOf(name: string): string {
    return join(this.folder, name);
  }

  add(name: string, subprocess: Subprocess): Subprocess {
    this.#latest.set(name, subprocess);
    this.#all.push(subprocess);
    return subprocess;
  }

  /** The latest process of this name. */
  get(name: string): Subprocess {
    const subprocess = this.#latest.get(name);
    if (subprocess === undefined) throw new Error(`${name} was not started`);
    return subprocess;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#all.map((subprocess) => subprocess.kill()));
    this.#directory.remove();
  }
}
