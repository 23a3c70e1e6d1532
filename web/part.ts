import { element, update } from './elements.ts';
import { asServerError, type ServerError } from './server.ts';
import { clockTime, duration } from './times.ts';

/** An answer is old when its successor is this many milliseconds overdue. */
const graceMs = 2_400;

/** A part of the page that shows the answer to one question, and knows how old that is. */
export class Part {
  readonly everyMs: number;
  /** Says that the part is out of date, and is empty otherwise. */
  readonly notice: HTMLElement = element('p', { class: 'notice' });
  /** When to ask again, by `performance.now()`. */
  dueAt = 0;
  /** Why the last question has failed. */
  error: ServerError | undefined;
  readonly #load: (signal: AbortSignal) => Promise<void>;
  /** By both clocks: one can be set back, and the other may stand still while the computer sleeps. */
  #answeredAt = { wall: Date.now(), steady: performance.now() };
  #hasAnswer = false;

  /** `load` asks the server and shows its answer. */
  constructor(everyMs: number, load: (signal: AbortSignal) => Promise<void>) {
    this.everyMs = everyMs;
    this.#load = load;
  }

  get isOld(): boolean {
    return this.error !== undefined || this.#ageMs > this.everyMs + graceMs;
  }

  /** Whether the first question has neither been answered nor failed. */
  get isLoading(): boolean {
    return !this.#hasAnswer && this.error === undefined;
  }

  /** Such as `as of 12:05:09, 7 s ago`. Undefined before the first answer. */
  get asOfText(): string | undefined {
    if (!this.#hasAnswer) return undefined;
    return `as of ${clockTime(this.#answeredAt.wall, Date.now())}, ${duration(this.#ageMs)} ago`;
  }

  get #ageMs(): number {
    return Math.max(Date.now() - this.#answeredAt.wall, performance.now() - this.#answeredAt.steady);
  }

  /** Never rejects. */
  async load(signal: AbortSignal): Promise<void> {
    this.dueAt = performance.now() + this.everyMs;
    try {
      await this.#load(signal);
      this.#answeredAt = { wall: Date.now(), steady: performance.now() };
      this.#hasAnswer = true;
      this.error = undefined;
    } catch (error) {
      if (signal.aborted) this.dueAt = 0;
      else this.error = asServerError(error);
    }
  }

  showNotice(): void {
    const { asOfText, error } = this;
    const sentences = [error && `${error.message}.`, asOfText && `This is ${asOfText}.`];
    update(this.notice, this.isOld ? sentences.join(' ').trim() || undefined : undefined);
  }
}
