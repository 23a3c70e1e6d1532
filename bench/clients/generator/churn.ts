import { nowMs } from '../../clock.ts';
import type { Answers, Commands } from './messages.ts';

/** Opens a session, and resolves when the cluster has confirmed its end. */
export type OpenAndClose = () => Promise<void>;

/** This many sessions may be opened at once on a connection to a Holdfast node. */
export const openingsPerConnection = 16;

/** Opens and closes sessions. */
export class Churn {
  readonly #connect: () => Promise<OpenAndClose>;
  readonly #connections: OpenAndClose[] = [];
  #closedSteadily = 0;

  constructor(connect: () => Promise<OpenAndClose>) {
    this.#connect = connect;
  }

  /** As fast as the cluster can. Sessions that are under way at the end of the window are finished, and count. */
  async run({ connections, windowMs }: Commands['churn']): Promise<Answers['churn']> {
    while (this.#connections.length < connections) this.#connections.push(await this.#connect());
    const startedAt = nowMs();
    let closed = 0;
    const work = async (openAndClose: OpenAndClose): Promise<void> => {
      while (nowMs() < startedAt + windowMs) {
        await openAndClose();
        closed += 1;
      }
    };
    const lanes = this.#connections.flatMap((each) => Array.from({ length: openingsPerConnection }, () => each));
    await Promise.all(lanes.map(work));
    return { closed, elapsedMs: nowMs() - startedAt };
  }

  /** At a steady rate from now on, also through faults. While `underWayMax` are under way, further ones are left out. */
  async keepUp(perSecond: number, underWayMax: number): Promise<void> {
    const openAndClose = await this.#connect();
    let underWay = 0;
    const ended = (isClosed: boolean): void => {
      underWay -= 1;
      if (isClosed) this.#closedSteadily += 1;
    };
    setInterval(() => {
      if (underWay >= underWayMax) return;
      underWay += 1;
      openAndClose().then(
        () => ended(true),
        () => ended(false),
      );
    }, 1_000 / perSecond);
  }

  /** How many sessions `keepUp` has closed since the previous call. */
  takeCount(): number {
    const closed = this.#closedSteadily;
    this.#closedSteadily = 0;
    return closed;
  }
}
