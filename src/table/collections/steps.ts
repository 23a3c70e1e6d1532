/** Long work that pauses now and then, so that its caller can spread it over several turns. */
export type Steps<T> = Generator<undefined, T, undefined>;

export function allSteps<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** Counts the items of some work, and says when a step is over. */
export class StepCounter {
  readonly itemsPerStep: number;
  #items = 0;

  constructor(itemsPerStep = 1_024) {
    this.itemsPerStep = itemsPerStep;
  }

  endsStep(items = 1): boolean {
    this.#items += items;
    if (this.#items < this.itemsPerStep) return false;
    this.#items = 0;
    return true;
  }
}

/** A merge sort. */
export function* sortInSteps<T extends object>(
  items: readonly T[],
  compare: (one: T, other: T) => number,
  counter: StepCounter,
): Steps<readonly T[]> {
  if (items.length <= counter.itemsPerStep) {
    if (counter.endsStep(items.length)) yield;
    return [...items].sort(compare);
  }
  const left = yield* sortInSteps(items.slice(0, items.length >> 1), compare, counter);
  const right = yield* sortInSteps(items.slice(left.length), compare, counter);
  const merged: T[] = [];
  for (let leftAt = 0, rightAt = 0; ;) {
    const one = left[leftAt];
    const other = right[rightAt];
    if (one === undefined || other === undefined) return merged.concat(left.slice(leftAt), right.slice(rightAt));
    const isLeftFirst = compare(one, other) <= 0;
    merged.push(isLeftFirst ? one : other);
    if (isLeftFirst) leftAt += 1;
    else rightAt += 1;
    if (counter.endsStep()) yield;
  }
}
