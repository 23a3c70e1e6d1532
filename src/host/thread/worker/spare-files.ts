import type { ThreadFiles } from '../../../../storage/index.ts';

/** The file threads of an embedded node. They start on another CPU core, while this thread still loads the node. */
export class SpareFiles {
  #spare: ThreadFiles | undefined;

  /** Never rejects. After a failure the node starts its threads itself, and reports why that fails. */
  async prepare(): Promise<void> {
    this.#spare = await import('./file-threads.ts').then((store) => store.ThreadFiles.start()).catch(() => undefined);
  }

  /** The caller owns the result. */
  take(): ThreadFiles | undefined {
    const spare = this.#spare;
    this.#spare = undefined;
    return spare;
  }
}
