import type { Core, Effects } from '../../../raft/index.ts';
import type { Command } from '../../../src/commands/index.ts';
import { decodeBatch } from '../../../src/node/state/batch-codec.ts';

/** Finds the commands that the core of one process refuses to append. */
export class RefusalWatch {
  /** By id: the proposals that have no answer yet. */
  readonly #payloads = new Map<number, Uint8Array>();
  #isWatching = false;

  /** Proposals do not pass the driver, so its observer does not see them. */
  watch(core: Pick<Core, 'step'>): void {
    if (this.#isWatching) return;
    this.#isWatching = true;
    const step = core.step.bind(core);
    core.step = (input, now) => {
      if (input.kind === 'propose') this.#payloads.set(input.id, input.payload);
      step(input, now);
    };
  }

  refusedIn({ proposals }: Effects): readonly Command[] {
    return proposals.flatMap(({ id, kind }) => {
      const payload = this.#payloads.get(id);
      this.#payloads.delete(id);
      return kind === 'refused' && payload !== undefined ? decodeBatch(payload).commands : [];
    });
  }
}
