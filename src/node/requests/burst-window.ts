import type { Clock } from '../../platform/index.ts';

/** A window that no answer has confirmed for this many milliseconds is forgotten: its burst is over. */
const validMs = 1_000;

/** The base time is the shortest one in two periods of at least this many milliseconds. */
const periodMs = 10_000;

/**
 * How many requests of bursts a node may have in progress: as many as the cluster answers in `slowdownMax` times the
 * *base time*, which a request takes if nothing is ahead of it.
 *
 * Say that the base time is 20 ms, and that 60 ms are allowed. If the last of 256 requests is answered after 24 ms, the
 * window becomes 256 × 60 / 24 = 640. It grows while the time is spent on the network, and stops growing when requests
 * queue up for a processor or a disk.
 *
 * The base time is too long if it was measured during a stall, or beside a burst at another node. A full window would hide that
 * for as long as its burst lasts. So it starts again from nothing after each period, and a request is timed with few ahead of it.
 */
export class BurstWindow {
  readonly #clock: Clock;
  readonly #slowdownMax: number;
  #size = 0;
  #sizedAt = Number.NEGATIVE_INFINITY;
  #openedAt = 0;
  #periodBeganAt: number;
  #shortestMs = Number.POSITIVE_INFINITY;
  #shortestBeforeMs = Number.POSITIVE_INFINITY;

  constructor(clock: Clock, slowdownMax: number) {
    this.#clock = clock;
    this.#slowdownMax = slowdownMax;
    this.#periodBeganAt = clock.now();
  }

  /** 0 unless a burst has been measured lately. */
  get size(): number {
    return this.#clock.now() - this.#sizedAt < validMs ? this.#size : 0;
  }

  /** A command took so long from this node through the log. */
  timed(tookMs: number, isBesideBurst: boolean): void {
    const now = this.#clock.now();
    // No period ends during a burst. Its own delay would become the base time, and allow a longer delay each time.
    if (now - this.#periodBeganAt >= periodMs && !isBesideBurst && this.size === 0) {
      this.#periodBeganAt = now;
      this.#shortestBeforeMs = this.#shortestMs;
      this.#shortestMs = tookMs;
    }
    this.#shortestMs = Math.min(this.#shortestMs, tookMs);
  }

  /** The last of `count` requests in progress took so long. The window gets at least `sizeMin`, however late that is. */
  resize(count: number, tookMs: number, sizeMin: number): void {
    const baseMs = Math.min(this.#shortestMs, this.#shortestBeforeMs);
    if (baseMs === Number.POSITIVE_INFINITY || tookMs <= 0) return;
    const now = this.#clock.now();
    if (this.size === 0) this.#openedAt = now;
    const fitting = Math.max(sizeMin, Math.floor(count * this.#slowdownMax * Math.min(1, baseMs / tookMs)));
    // The window shrinks only because of a late answer, not because the senders had too few requests to fill it.
    this.#size = fitting < count ? fitting : Math.max(fitting, this.size);
    this.#sizedAt = now;
    if (now - this.#openedAt >= periodMs) this.#size = 0;
  }
}
