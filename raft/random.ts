/** Deterministic random numbers (sfc32), for election jitter only. Not suitable for secrets. */
export class Random {
  /**
   * With `#b` and `#c`, the state of the generator. Each is a signed 32-bit integer, which follows only from the seed,
   * the name and the number of calls.
   */
  #a: number;
  #b: number;
  #c: number;
  /** Rises by one with each number, and wraps around at 32 bits. It keeps the state from repeating sooner. */
  #counter = 1;

  /** `name` separates nodes that have the same seed: with equal timers they would split every vote. */
  constructor(seed: number, name: string) {
    let hash = 0x811c9dc5;
    for (let at = 0; at < name.length; at++) hash = Math.imul(hash ^ name.charCodeAt(at), 0x01000193);
    this.#a = seed | 0;
    this.#b = hash | 0;
    this.#c = 0x9e3779b9 | 0;
    // Discards the first numbers, which are too similar for similar seeds.
    for (let round = 0; round < 12; round++) this.next();
  }

  /** A number in [0, 1) with 32 random bits. */
  next(): number {
    const sum = (((this.#a + this.#b) | 0) + this.#counter) | 0;
    this.#counter = (this.#counter + 1) | 0;
    this.#a = this.#b ^ (this.#b >>> 9);
    this.#b = (this.#c + (this.#c << 3)) | 0;
    this.#c = (((this.#c << 21) | (this.#c >>> 11)) + sum) | 0;
    return (sum >>> 0) / 0x1_0000_0000;
  }
}
