import type { Part } from './part.ts';
import { isReachable } from './server.ts';

/** How often the page looks whether a question is due or an answer is old, in milliseconds. */
const tickMs = 200;

/** While a question is open, the page tries at this interval whether the server is reachable, in milliseconds. */
const probeMs = 1_000;

/** A part that is shown again has this many milliseconds to be renewed, before it makes the whole page old. */
const renewalMs = 1_000;

/**
 * Keeps the parts of the page up to date, with one question at a time. It rests while the page is hidden. No pause depends
 * on earlier answers, so the page is back as soon as its server is.
 */
export class Poll {
  readonly #overview: Part;
  readonly #changed: () => void;
  #others: readonly Part[] = [];
  #last: Part | undefined;
  #isAsking = false;
  #followedAt = 0;

  /** `changed` is called after each answer, and as time passes. */
  constructor(overview: Part, changed: () => void) {
    this.#overview = overview;
    this.#changed = changed;
    setInterval(() => this.#step(), tickMs);
    document.addEventListener('visibilitychange', () => this.#step());
  }

  /** The parts that are shown, the overview first. */
  get parts(): readonly Part[] {
    return [this.#overview, ...this.#others];
  }

  /** The first part that shows an old answer, if any does. */
  get late(): Part | undefined {
    const judged = performance.now() - this.#followedAt < renewalMs ? [this.#overview] : this.parts;
    return judged.find(({ isOld, asOfText }) => isOld && asOfText !== undefined);
  }

  /** These parts are shown from now on, besides the overview. */
  follow(parts: readonly Part[]): void {
    this.#others = parts;
    this.#followedAt = performance.now();
    this.refresh(parts);
  }

  /** Asks for these parts as soon as the server is free. */
  refresh(parts: readonly Part[] = this.parts): void {
    for (const part of parts) part.dueAt = 0;
    this.#askNext();
  }

  #step(): void {
    for (const part of this.#others) part.showNotice();
    this.#changed();
    this.#askNext();
  }

  #askNext(): void {
    const part = this.#isAsking || document.hidden ? undefined : this.#next();
    if (part === undefined) return;
    this.#isAsking = true;
    this.#last = part;
    void load(part).then(() => {
      this.#isAsking = false;
      if (this.#overview.error !== undefined) for (const other of this.#others) other.dueAt = 0;
      this.#step();
    });
  }

  /** The overview has at least every second turn, and all turns while it fails. */
  #next(): Part | undefined {
    const overview = this.#overview;
    const others = overview.error === undefined ? [...this.#others].sort((a, b) => a.dueAt - b.dueAt) : [];
    const order = this.#last === overview ? [...others, overview] : [overview, ...others];
    return order.find(({ dueAt }) => dueAt <= performance.now());
  }
}

/**
 * A question that was lost in an outage is never answered, and one to a slow server must not be repeated. So it is given
 * up only when the server was unreachable and is back.
 */
async function load(part: Part): Promise<void> {
  const question = new AbortController();
  let [isOpen, wasUnreachable] = [true, false];
  const probe = async (): Promise<void> => {
    const isThere = await isReachable(2 * probeMs);
    if (!isOpen) return;
    if (isThere && wasUnreachable) return question.abort();
    wasUnreachable = !isThere;
    timer = setTimeout(() => void probe(), probeMs);
  };
  let timer = setTimeout(() => void probe(), probeMs);
  await part.load(question.signal);
  isOpen = false;
  clearTimeout(timer);
}
