import type { ElectionView } from '../../../src/api/election/leader-watch.ts';
import type { InvariantChecker } from '../invariant-checker.ts';

/** The value that a leader proclaims: its name and a counter. */
export const valueAt = (leader: string, count: number): string => `${leader} ${count}`;

const countIn = (value: string): number => Number(value.slice(value.lastIndexOf(' ') + 1));

interface ValuePosition {
  readonly token: number;
  readonly count: number;
}

const isBehind = (one: ValuePosition, other: ValuePosition): boolean =>
  one.token < other.token || (one.token === other.token && one.count < other.count);

/**
 * O8: an observer of an election never sees an older index, token or value after a newer one, and each value belongs to
 * its leader. A request for the leader returns nothing older than what was confirmed before the request. O1 checks that
 * terms do not overlap.
 */
export class ElectionChecker {
  readonly #checker: InvariantChecker;
  #confirmed: ValuePosition = { token: 0, count: 0 };

  constructor(checker: InvariantChecker) {
    this.#checker = checker;
  }

  /** The cluster has confirmed a value to its leader. */
  confirmed(token: number, count: number): void {
    if (isBehind(this.#confirmed, { token, count })) this.#confirmed = { token, count };
  }

  /** Returns a function that checks the views of one observer, in their order. */
  observer(name: string): (view: ElectionView) => void {
    let index = 0;
    let last: ValuePosition = { token: 0, count: 0 };
    return (view) => {
      this.#checker.assert(view.index >= index, 'O8', () => `${name} is shown index ${view.index} after ${index}`);
      index = view.index;
      const place = this.#positionOf(name, view);
      if (place === undefined) return;
      this.#checker.assert(!isBehind(place, last), 'O8', () => `${name} is shown ${words(place)} after ${words(last)}`);
      last = place;
    };
  }

  /** Returns a function that checks the answer to a request that is sent now. */
  expectation(name: string): (view: ElectionView) => void {
    const confirmed = this.#confirmed;
    return (view) => {
      const place = this.#positionOf(name, view);
      const isOld = place !== undefined && isBehind(place, confirmed);
      this.#checker.assert(
        !isOld,
        'O8',
        () => `${name} asks after ${words(confirmed)} and is shown ${JSON.stringify(view)}`,
      );
    };
  }

  #positionOf(name: string, view: ElectionView): ValuePosition | undefined {
    if (view.leader === null) return undefined;
    const { leader, value, token } = view;
    const count = countIn(value);
    const isOwn = valueAt(leader, count) === value;
    this.#checker.assert(isOwn, 'O8', () => `${name} is shown ${value} of ${leader}`);
    return { token, count };
  }
}

const words = ({ token, count }: ValuePosition): string => `value ${count} of token ${token}`;
