import { BoundedMap } from '../platform/index.ts';

/** The most sessions whose labels are remembered. */
const namesMax = 120_000;

/** The labels of sessions, also of some that have ended. */
export class SessionNames {
  readonly #labels = new BoundedMap<number, string>(namesMax);

  set(session: number, label: string): void {
    this.#labels.set(session, label);
  }

  /** The label with the number of the session, or only the number if there is no label. */
  of(session: number): string {
    const label = this.#labels.get(session) ?? '';
    return label === '' ? `session ${session}` : `${label} (session ${session})`;
  }
}
