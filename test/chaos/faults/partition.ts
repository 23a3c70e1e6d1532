import { leaderOf } from '../hosts.ts';
import type { FaultContext, FaultResult } from './fault.ts';
import { rotated } from './victims.ts';

const shapes = [
  'isolate',
  'isolate-leader',
  'isolate-leader',
  'halves',
  'one-way',
  'flapping',
  'bridge',
  'resets',
  'refusals',
  'delay',
] as const;

type Shape = (typeof shapes)[number];

/** Partitions, breaks or delays the network for some seconds. */
export async function partition(context: FaultContext): Promise<FaultResult> {
  const { cluster, history, random } = context;
  const { network } = cluster;
  const shape = random.pick(shapes.filter((one) => one !== 'delay' || network.canDelay));
  const before = await network.affected();
  history.fault('partition', 'start', shape);
  await inject(shape, context);
  await network.heal();
  history.fault('partition', 'stop', shape);
  return { what: `network: ${shape}`, acted: (await network.affected()) > before };
}

const seconds = ({ random }: FaultContext): number => random.logUniform(800, 4_000);

async function inject(shape: Shape, context: FaultContext): Promise<void> {
  const { cluster, random, rest } = context;
  const { network } = cluster;
  const nodes = rotated(names(cluster.nodes), random.int(0, cluster.nodes.length - 1));
  const all = names(cluster.hosts);
  const [one = '', other = ''] = nodes;
  switch (shape) {
    case 'isolate':
      await network.separate([one], without(all, [one]));
      return await rest(seconds(context));
    case 'isolate-leader': {
      const leader = (await leaderOf(cluster))?.name ?? one;
      // Its clients stay connected to it, so that they would notice wrong answers.
      await network.separate([leader], without(nodes, [leader]));
      return await rest(seconds(context));
    }
    case 'halves': {
      const minority = nodes.slice(0, Math.floor(nodes.length / 2));
      const [near] = names(cluster.clients);
      await network.separate([...minority, near ?? one], without(all, [...minority, near ?? one]));
      return await rest(seconds(context));
    }
    case 'one-way':
      await network.cut(one, without(random.chance(0.5) ? nodes : [one, other], [one]));
      return await rest(seconds(context));
    case 'flapping':
      return await flap(context, one);
    case 'bridge': {
      const left = nodes.slice(1, 1 + Math.floor(nodes.length / 2));
      await network.separate(left, without(nodes, [one, ...left]));
      return await rest(seconds(context));
    }
    case 'resets':
      return await breakConnections(context);
    case 'refusals':
      await network.refuse(network.routes.filter(() => random.chance(0.4)));
      return await rest(seconds(context) / 2);
    case 'delay':
      for (const route of network.routes) {
        if (random.chance(0.7)) await network.delay(route, random.int(5, 150), random.int(0, 30));
      }
      return await rest(seconds(context));
    default:
      shape satisfies never;
  }
}

/** Isolates a node several times. */
async function flap({ cluster, random, rest }: FaultContext, one: string): Promise<void> {
  const all = names(cluster.hosts);
  for (let times = random.int(3, 6); times > 0; times -= 1) {
    await cluster.network.separate([one], without(all, [one]));
    await rest(random.int(150, 900));
    await cluster.network.heal();
    await rest(random.int(100, 500));
  }
}

/** Breaks random connections several times. */
async function breakConnections({ cluster, random, rest }: FaultContext): Promise<void> {
  const { network } = cluster;
  for (let times = random.int(5, 15); times > 0; times -= 1) {
    await network.reset(network.routes.filter(() => random.chance(0.5)));
    await rest(random.int(30, 200));
  }
}

const names = (hosts: readonly { readonly name: string }[]): readonly string[] => hosts.map(({ name }) => name);

const without = (all: readonly string[], some: readonly string[]): readonly string[] =>
  all.filter((name) => !some.includes(name));
