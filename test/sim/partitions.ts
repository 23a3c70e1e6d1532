import type { RandomStream } from '../../src/testing/random-stream.ts';

/** The shapes of partitions. Recorded seeds depend on the length and order of the list that a simulator uses. */
export const allShapes = ['isolate', 'deaf', 'mute', 'split', 'one-way split', 'mesh', 'ring'] as const;

export type Shape = (typeof allShapes)[number];

/** The links that a partition cuts, whose shape is a random one of `shapes`. Some shapes isolate only `one`. */
export function linksCut<Host extends string>(
  stream: RandomStream,
  { hosts, one, shapes }: { readonly hosts: readonly Host[]; readonly one: Host; readonly shapes: readonly Shape[] },
): readonly (readonly [from: Host, to: Host])[] {
  const half = new Set(hosts.filter(() => stream.chance(0.5)));
  const shape = stream.pick(shapes);
  const place = (host: Host): number => hosts.indexOf(host);
  const pairs = hosts.flatMap((from) => hosts.filter((to) => to !== from).map((to) => [from, to] as const));
  return pairs.filter(([from, to]) => {
    switch (shape) {
      case 'isolate':
        return from === one || to === one;
      case 'deaf':
        return to === one;
      case 'mute':
        return from === one;
      case 'split':
        return half.has(from) !== half.has(to);
      case 'one-way split':
        return half.has(from) && !half.has(to);
      case 'mesh':
        return stream.chance(0.3);
      case 'ring':
        return Math.abs(place(from) - place(to)) % (hosts.length - 1) > 1;
      default:
        return shape satisfies never;
    }
  });
}
