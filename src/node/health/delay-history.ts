/** How many samples a history has at most. */
export const samplesMax = 32;

/** A delay is lasting if a quarter of a full history reaches it. */
const lastingSamples = samplesMax / 4;

/** A lasting delay has ended when this many samples in a row are shorter. */
const presentSamples = 4;

const estimateSamples = 3;

/** Scratch space of all histories. A typed array is sorted without a call for each comparison. */
const sorted = new Float64Array(samplesMax);

/**
 * The latest delays of a disk, an event loop or a link. Each sample is the longest delay in one period. A period in which
 * nothing was measured has no sample, so that an idle disk does not pass for a fast one.
 */
export class DelayHistory {
  /** The delays and the times of the samples, oldest first. */
  readonly #samples: number[] = [];
  readonly #times: number[] = [];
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
    return Math.min(...this.#samples.slice(-estimateSamples));
  }

  longestOfLast(count: number): number {
    return Math.max(0, ...this.#samples.slice(-count));
  }

  add(ms: number, at: number): void {
    this.#samples.push(ms);
    this.#times.push(at);
    this.#dropOldest(Math.max(0, this.length - samplesMax));
  }

  forgetBefore(time: number): void {
    const firstKept = this.#times.findIndex((at) => at >= time);
    const outdated = firstKept === -1 ? this.length : firstKept;
    if (outdated > 0) this.#dropOldest(outdated);
  }

  #dropOldest(count: number): void {
    this.#samples.splice(0, count);
    this.#times.splice(0, count);
    sorted.fill(0).set(this.#samples);
    this.#lastingMs = sorted.sort()[samplesMax - lastingSamples] ?? 0;
  }
}
