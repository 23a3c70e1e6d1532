import type { Host } from '../host.ts';
import { leaderOf } from '../hosts.ts';
import type { FaultContext } from './fault.ts';

/** The processes that a fault affects. */
export interface Victims {
  /** For example `the leader`. */
  readonly who: string;
  readonly hosts: readonly Host[];
}

const roles = ['the leader', 'the leader', 'a follower', 'a minority', 'a client', 'all nodes'] as const;

/** Draws the processes for a fault. The leader is more likely than others, because its faults have more effect. */
export async function victims({ cluster, random }: FaultContext): Promise<Victims> {
  const who = random.pick(roles);
  const { nodes, clients } = cluster;
  switch (who) {
    case 'the leader': {
      const leader = await leaderOf(cluster);
      return leader === undefined ? { who: 'a node', hosts: [random.pick(nodes)] } : { who, hosts: [leader] };
    }
    case 'a follower': {
      const leader = await leaderOf(cluster);
      return { who, hosts: [random.pick(nodes.filter((node) => node !== leader))] };
    }
    case 'a minority':
      return {
        who,
        hosts: rotated(nodes, random.int(0, nodes.length - 1)).slice(0, Math.floor((nodes.length - 1) / 2)),
      };
    case 'a client':
      return { who, hosts: [random.pick(clients)] };
    case 'all nodes':
      return { who, hosts: nodes };
    default:
      return who satisfies never;
  }
}

/** Rotates a list. */
export const rotated = <T>(list: readonly T[], by: number): readonly T[] => [...list.slice(by), ...list.slice(0, by)];
