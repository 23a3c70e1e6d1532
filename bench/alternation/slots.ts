/** How long a change usually stays on or off, in milliseconds. */
export const shortSlotMs = 100;

/** The slot of a time on the host's monotonic clock, which is the same in all processes of one machine. */
export const slotAt = (atMs: number, slotMs: number): number => Math.floor(atMs / slotMs);

/**
 * Whether the change is on in a slot. This is the Thue-Morse sequence: on and off are equally frequent in every four
 * slots, and a drift or a periodic task does not favour one of them.
 */
export function isOnIn(slot: number): boolean {
  let ones = 0;
  for (let rest = slot; rest > 0; rest = Math.floor(rest / 2)) ones += rest % 2;
  return ones % 2 === 1;
}

/** What one process did in one slot. */
export interface SlotReport {
  readonly slot: number;
  /** Processor time of the process, in microseconds. */
  readonly cpuUs: number;
  readonly grants: number;
  /** Milliseconds for each pair that began and ended in the slot. */
  readonly pairs: readonly number[];
}
