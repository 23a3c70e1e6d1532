export interface ThrottleSettings {
  readonly pids: readonly number[];
  /** How long each process runs in 100 ms. */
  readonly runMs: number;
}
