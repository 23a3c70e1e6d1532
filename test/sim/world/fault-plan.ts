import type { RandomStream } from '../../../src/testing/index.ts';
import type { World } from './world.ts';

/** Draws a time in milliseconds. */
export type Span = (stream: RandomStream) => number;

export const around =
  (meanMs: number): Span =>
  (stream) =>
    stream.exponential(meanMs);
export const between =
  (minMs: number, maxMs: number): Span =>
  (stream) =>
    stream.between(minMs, maxMs);
export const logUniform =
  (minMs: number, maxMs: number): Span =>
  (stream) =>
    stream.logUniform(minMs, maxMs);

/** One occurrence of a fault. Each function draws a new value. */
export interface Strike {
  readonly world: World;
  readonly stream: RandomStream;
  readonly clientShare: number;
  victim(): string | undefined;
  lastsMs(): number;
}

/** A fault, and how hard a layer lets it strike. */
export interface Dose {
  readonly fault: (strike: Strike) => void;
  readonly lasts?: Span;
  /** Chooses a node. Default: a running one, and in half of the cases the leader, whose faults have more effect. */
  readonly victim?: (stream: RandomStream) => string | undefined;
  /** How many of the pauses, suspends and steps of clocks hit a client instead. Default 0.3. */
  readonly clientShare?: number;
}

export interface Recurrence extends Dose {
  /** The time until it begins again. `lastedMs` is undefined before the first occurrence. */
  readonly every: (stream: RandomStream, lastedMs: number | undefined) => number;
  /** Default: one of its own, so that the other faults keep their times when it is switched off. */
  readonly stream?: RandomStream;
}

/** The faults of a layer, by the names that `--without` takes. */
export type FaultPlan = Readonly<Record<string, Recurrence | readonly Recurrence[]>>;

/** Repeats those faults of the plan that the seed has selected. */
export function followPlan(world: World, plan: FaultPlan): void {
  for (const [name, parts] of Object.entries(plan)) {
    if (!world.has(name)) continue;
    for (const recurrence of [parts].flat())
      recur(world, recurrence.stream ?? world.stream(`fault ${name}`), recurrence);
  }
}

/** Repeats a fault until all end. */
export function recur(world: World, stream: RandomStream, recurrence: Recurrence, lastedMs?: number): void {
  const { time, faults } = world;
  time.at(recurrence.every(stream, lastedMs), () => {
    if (!faults.isOver && time.now <= faults.endAt) recur(world, stream, recurrence, inject(world, stream, recurrence));
  });
}

/** Lets a fault strike once. Returns the duration that it has drawn, or 0. */
export function inject(world: World, stream: RandomStream, dose: Dose): number {
  const { fault, lasts, victim = mostlyLeader(world, 0.5), clientShare = 0.3 } = dose;
  let ms = 0;
  const lastsMs = (): number => {
    ms = lasts?.(stream) ?? 0;
    return ms;
  };
  fault({ world, stream, clientShare, lastsMs, victim: () => victim(stream) });
  return ms;
}

/** Chooses the leader with this probability, and otherwise any node that `isApt`. */
export const mostlyLeader =
  (world: World, share: number, isApt = (nodeId: string): boolean => world.isAlive(nodeId)) =>
  (stream: RandomStream): string | undefined => {
    const leader = world.leader();
    if (leader !== undefined && stream.chance(share)) return leader;
    const apt = world.nodeIds.filter(isApt);
    return apt.length === 0 ? undefined : stream.pick(apt);
  };
