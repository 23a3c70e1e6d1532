import { nowMs } from '../../clock.ts';
import type { Commands } from './messages.ts';

/** Opens a session, and resolves when the cluster has confirmed its end. */
export type OpenAndClose = () => Promise<void>;

/** So many sessions may be opened at once on a connection to a Holdfast node. */
export const openingsPerConnection = 16;

/** Opens and closes sessions as fast as the cluster can. */
export class Churn {
  readonly #connect: () => Promise<OpenAndClose>;
  readonly #connections: OpenAndClose[] = [];

  constructor(connect: () => Promise<OpenAndClose>) {
    this.#connect = connect;
  }

  /** Returns the number of sessions that were closed within the window. */
  async run({ connections, fromMs, untilMs }: Commands['churn']): Promise<number> {
    while (this.#connections.length < connections) this.#connections.push(await this.#connect());
    let closed = 0;
    const work = async (openAndClose: OpenAndClose): Promise<void> => {
      while (nowMs() < untilMs) {
        await openAndClose();
        if (nowMs() >= fromMs && nowMs() < untilMs) closed += 1;
      }
    };
    const lanes = this.#connections.flatMap((each) => Array.from({ length: openingsPerConnection }, () => each));
    await Promise.all(lanes.map(work));
    return closed;
  }
}
