/** How many samples a history has at most. */
export const samplesMax = 32;

/** A delay is lasting if a quarter of a full history reaches it. */
const lastingSamples = samplesMax / 4;

/** A lasting delay has ended when this many samples in a row are shorter. */
const presentSamples = 4;

const estimateSamples = 3;

interface Sample {
  readonly ms: number;
  readonly at: number;
}

/**
 * The latest delays of a disk, an event loop or a link. Each sample is the longest delay in one period. A period in which
 * nothing was measured has no sample, so that an idle disk does not pass for a fast one.
 */
export class DelayHistory {
  readonly #samples: Sample[] = [];
  #lastingMs = 0;

  get length(): number {
    return this.#samples.length;
  }

  /** The delay that occurs again and again. A few slow samples do not raise it. */
  get lastingMs(): number {
    return this.#lastingMs;
  }

  /** Like `lastingMs`, but it falls as soon as the delays end. */
  get presentMs(): number {
    return Math.min(this.#lastingMs, this.longestOfLast(presentSamples));
  }

  /** Like `presentMs`, but a history that is too young for that gives the shortest of its latest samples. */
  get estimatedMs(): number {
    if (this.length < estimateSamples || this.length > lastingSamples) return this.presentMs;
    return Math.min(...this.#samples.slice(-estimateSamples).map(({ ms }) => ms));
  }

  longestOfLast(count: number): number {
    return this.#samples.slice(-count).reduce((longest, { ms }) => Math.max(longest, ms), 0);
  }

  add(ms: number, at: number): void {
    if (this.#samples.push({ ms, at }) > samplesMax) this.#samples.shift();
    this.#update();
  }

  forgetBefore(time: number): void {
    const outdated = this.#samples.findLastIndex(({ at }) => at < time) + 1;
    if (outdated === 0) return;
    this.#samples.splice(0, outdated);
    this.#update();
  }

  #update(): void {
    const longestFirst = this.#samples.map(({ ms }) => ms).sort((one, other) => other - one);
    this.#lastingMs = longestFirst[lastingSamples - 1] ?? 0;
  }
}
