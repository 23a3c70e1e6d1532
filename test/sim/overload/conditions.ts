import { RandomStream } from '../../../src/testing/index.ts';

export const overloadFaults = [
  'stalls',
  'spikes',
  'killed-leaders',
  'short-outages',
  'long-outages',
  'slow-disks',
  'resets',
] as const;

export type OverloadFault = (typeof overloadFaults)[number];

/** Which processes make the calls. */
export const populations = ['few clients', 'many clients', 'embedded nodes', 'nodes and clients'] as const;

/** What a seed decides before its run. */
export interface OverloadConditions {
  readonly seed: number;
  /** In the order in which they occur. */
  readonly faults: readonly OverloadFault[];
  readonly population: (typeof populations)[number];
  readonly clients: number;
  readonly nodesCall: boolean;
  /** Undefined: no process has a thread. Otherwise most have one, and 0 means without that option. */
  readonly maxEventLoopBlock: number | undefined;
  /** The processor time of one command or query. */
  readonly workMs: number;
  readonly linkMs: number;
  /** The part of the capacity that arrives between the faults. */
  readonly load: number;
  readonly timeoutMs: number;
  /** The part of the calls that have only a signal, although they could take a `timeout`. */
  readonly signalShare: number;
  /** The part of the callers that try again after a failure. */
  readonly retryShare: number;
  /** How many callers arrive at the popular lock while one holds it. Above 1, some must give up. */
  readonly popularity: number;
}

/** Switching a fault off changes no other condition. */
export function drawOverloadConditions(seed: number, without: readonly string[]): OverloadConditions {
  const stream = new RandomStream(seed, 'conditions');
  const population = stream.pick(populations);
  const [few, many] = [stream.int(1, 4), stream.int(20, 50)];
  const clients = { 'few clients': few, 'many clients': many, 'embedded nodes': 0, 'nodes and clients': few }[
    population
  ];
  const possible = overloadFaults.filter((fault) => clients > 0 || !/outages|resets/.test(fault));
  const faults = Array.from({ length: stream.int(2, 3) }, () => stream.pick(possible));
  return {
    seed,
    faults: faults.filter((fault) => !without.includes(fault)),
    population,
    clients,
    nodesCall: population.includes('nodes'),
    maxEventLoopBlock: stream.chance(0.5) ? stream.pick([0, 10_000]) : undefined,
    workMs: stream.between(1.2, 2),
    linkMs: stream.pick([0.5, 2, 10]),
    load: stream.between(0.3, 0.6),
    timeoutMs: stream.pick([500, 1_000, 1_000, 2_000]),
    signalShare: stream.pick([0, 0.3, 1]),
    retryShare: stream.pick([0, 0.3]),
    popularity: stream.pick([0.3, 2, 4]),
  };
}
