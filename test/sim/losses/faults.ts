import { decodeSessions } from '../../../src/api/queries/views.ts';
import { type OperatorRequestBody, operatorRequestOf, SessionPool } from '../../../src/session/index.ts';
import type { RandomStream } from '../../../src/testing/index.ts';
import type { World } from '../world/world.ts';
import type { HoldingProcess } from './holding-process.ts';
import type { Cause } from './named-causes.ts';

export interface Scene {
  readonly world: World;
  readonly holder: HoldingProcess;
  readonly stream: RandomStream;
}

/** What a fault has done to the holder. */
export interface Injected {
  readonly cause: Cause;
  /** No message may give a longer duration. */
  readonly msMax?: number;
  /** Other statements that the fault makes true. */
  readonly also?: readonly Cause[];
  /** Whether a majority of the nodes does not answer clients either. */
  readonly silencesMajority?: boolean;
  /** What it adds to a round trip of the holder at this moment. */
  readonly delayMs?: () => number;
}

/** Each starts one cause of a loss, and lasts long enough for it. `maxHold` is set before the fault. */
export const faults = {
  block: (scene) => {
    const ms = fatalMs(scene) + (scene.holder.options.blockMsMax ?? 0);
    scene.world.faults.block([scene.holder.application], ms);
    return { cause: hasThread(scene) ? 'blocked' : 'blocked or stopped', msMax: ms };
  },

  stop: (scene) => {
    const ms = fatalMs(scene);
    scene.world.faults.block([scene.holder.application, scene.holder.background], ms);
    return { cause: hasThread(scene) ? 'stopped' : 'blocked or stopped', msMax: ms };
  },

  'thread-stop': (scene) => {
    const ms = fatalMs(scene);
    scene.world.faults.block([scene.holder.background], ms);
    return { cause: hasThread(scene) ? 'thread stopped' : 'blocked or stopped', msMax: ms };
  },

  suspend: (scene) => {
    const ms = fatalMs(scene) + scene.holder.options.ttlMs;
    scene.world.faults.halt('suspend', [scene.holder.background], ms);
    return { cause: 'suspended', msMax: ms };
  },

  /** The holder's machine loses its network, or all other nodes end or freeze. */
  unreachable: ({ world, holder, stream }) => {
    const how = stream.pick(['isolated', 'down', 'paused'] as const);
    for (const host of how === 'isolated' ? [holder.host] : world.nodeIds.filter((nodeId) => nodeId !== holder.host))
      world.faults.impose(host, how);
    return { cause: 'unreachable', also: how === 'isolated' ? [] : ['leaderless'] };
  },

  /** A majority ends, freezes or is cut off from all nodes. The holder still reaches a node that it does not run itself. */
  leaderless: ({ world, holder, stream }) => {
    const how = stream.pick(['isolated', 'down', 'paused'] as const);
    const { nodeIds } = world;
    const others = nodeIds.filter((nodeId) => nodeId !== holder.options.nodeId);
    const first = stream.int(0, others.length - 1);
    const rotated = [...others.slice(first), ...others.slice(0, first)];
    for (const nodeId of rotated.slice(0, (nodeIds.length + 1) / 2)) world.faults.impose(nodeId, how);
    return { cause: 'leaderless', silencesMajority: how !== 'isolated' };
  },

  /** The delay of the holder's network grows, as when a queue fills. */
  late: ({ world: { cluster }, holder, stream }) => {
    const [start, usual, growth] = [cluster.time.now, cluster.linkMs, stream.between(0.02, 0.12)];
    cluster.linkMs = (from, to, packet) =>
      usual(from, to, packet) + ([from, to].includes(holder.host) ? growth * (cluster.time.now - start) : 0);
    return { cause: 'late', delayMs: () => 2 * growth * (cluster.time.now - start) };
  },

  'max-hold': () => ({ cause: 'maxHold' }),

  operator: ({ world: { cluster }, stream }) => {
    const { gateway, clock } = cluster.connect('operator');
    const pool = new SessionPool({ gateway, clock, random: cluster.random, ttlMs: 10_000, label: 'o', isHome: false });
    const by = { actor: 'ann', reason: 'it hangs' };
    const order = (body: OperatorRequestBody): void => void pool.run(operatorRequestOf(body), () => undefined);
    if (stream.chance(0.5)) order({ kind: 'force-release', name: 'x', token: undefined, ...by });
    else {
      gateway.query({ kind: 'sessions', consistency: 'linearizable' }, (outcome) => {
        const [first] = outcome.ok ? decodeSessions(outcome.value) : [];
        if (first !== undefined) order({ kind: 'end-session', target: first.session, ...by });
      });
    }
    return { cause: 'operator' };
  },
} satisfies Record<string, (scene: Scene) => Injected>;

export type Fault = keyof typeof faults;

const hasThread = ({ holder }: Scene): boolean => holder.options.blockMsMax !== undefined;

const fatalMs = ({ holder, stream }: Scene): number => holder.options.ttlMs * stream.logUniform(0.91, 4);
