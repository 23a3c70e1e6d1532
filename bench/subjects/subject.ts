import type { Deployment, Place } from './deployment.ts';

/** A lock service that is measured. */
export interface Subject {
  readonly name: string;
  /** Places that mean something for it. */
  readonly places: readonly Place[];
  /** Pairs at once that it can be asked for; no limit if absent. */
  readonly widthMax?: number | undefined;
  /** Why it cannot be started here, and what to install; absent, or undefined, if it can. */
  missing?(): string | undefined;
  /** Starts it on loopback with everything it writes below `folder`. Rejects with the reason if it cannot be. */
  start(folder: string): Promise<Deployment>;
  /** Of Holdfast: where it is built. */
  readonly root?: string | undefined;
}
