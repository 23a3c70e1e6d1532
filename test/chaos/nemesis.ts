import { setTimeout as pause } from 'node:timers/promises';
import { RandomStream } from '../../src/testing/index.ts';
import { clock } from './faults/clock.ts';
import { disk } from './faults/disk.ts';
import type { FaultContext, FaultKind, FaultResult, Injector } from './faults/fault.ts';
import { kill } from './faults/kill.ts';
import { members } from './faults/members.ts';
import { partition } from './faults/partition.ts';
import { pause as freeze } from './faults/pause.ts';
import { power } from './faults/power.ts';
import type { HistoryWriter } from './history-writer.ts';
import type { Hosts } from './hosts.ts';
import type { Problems } from './problems.ts';
import type { Tally } from './tally.ts';

const injectors: Readonly<Record<FaultKind, Injector>> = {
  kill,
  pause: freeze,
  partition,
  disk,
  clock,
  members,
  power,
};

/** Each lane is a sequence of faults. Both run at the same time, so faults of different lanes can overlap. */
const lanes: readonly (readonly FaultKind[])[] = [
  ['kill', 'pause', 'disk', 'members', 'power'],
  ['partition', 'clock'],
];

export interface NemesisParts {
  readonly cluster: Hosts;
  readonly history: HistoryWriter;
  readonly problems: Problems;
  readonly tally: Tally;
  readonly seed: number;
  readonly kinds: readonly FaultKind[];
  /** Called after each fault. */
  readonly onFault: (kind: FaultKind, result: FaultResult) => void;
}

/** Injects random faults until it is stopped, and then heals the network. */
export class Nemesis {
  readonly #parts: NemesisParts;

  constructor(parts: NemesisParts) {
    this.#parts = parts;
  }

  /** Resolves after the last fault has ended. */
  async run(stopping: AbortSignal): Promise<void> {
    const { kinds, cluster } = this.#parts;
    const busy = lanes.map((lane) => lane.filter((kind) => kinds.includes(kind))).filter((lane) => lane.length > 0);
    await Promise.all(busy.map((lane) => this.#lane(lane, stopping)));
    await cluster.network.heal();
  }

  async #lane(kinds: readonly FaultKind[], stopping: AbortSignal): Promise<void> {
    const { cluster, history, problems, tally, seed, onFault } = this.#parts;
    const random = new RandomStream(seed, `nemesis ${kinds.join()}`);
    const rest = async (ms: number): Promise<void> => {
      try {
        await pause(ms, undefined, { signal: stopping });
      } catch (error) {
        if (!stopping.aborted) throw error;
      }
    };
    const context: FaultContext = { cluster, history, problems, tally, random, rest };
    let order: readonly FaultKind[] = [];
    for (;;) {
      await rest(random.logUniform(300, 2_500));
      if (stopping.aborted) return;
      // All kinds occur once before any is repeated, so that a short run has all of them.
      if (order.length === 0) order = shuffled(kinds, random);
      const [kind, ...later] = order;
      order = later;
      if (kind !== undefined) onFault(kind, await injectors[kind](context));
    }
  }
}

function shuffled<T>(list: readonly T[], random: RandomStream): readonly T[] {
  return list
    .map((one) => ({ one, place: random.unit() }))
    .toSorted((a, b) => a.place - b.place)
    .map(({ one }) => one);
}
