import type { RandomStream } from '../../src/testing/random-stream.ts';

/** A bare majority of the machines, or all of them. It includes `first`, if that is given. */
export function drawMajority<T>(stream: RandomStream, machines: readonly T[], first: T | undefined): readonly T[] {
  const ranked = machines.map((machine) => ({ machine, rank: machine === first ? -1 : stream.unit() }));
  const count = stream.chance(0.5) ? machines.length : Math.floor(machines.length / 2) + 1;
  return ranked
    .sort((one, other) => one.rank - other.rank)
    .slice(0, count)
    .map(({ machine }) => machine);
}

/** The time within which the disks begin to pause: at once, almost together, or so far apart that a leader may make way. */
export const drawSpreadMs = (stream: RandomStream, electionTimeoutMs: number): number =>
  electionTimeoutMs * stream.pick([0, 0.5, 0.5, 3]);
