import type { Layer, SeedOptions } from '../sim/layer.ts';

/** Returns the options of a shorter run that violates the same rule: with fewer parts, without clients, and with an earlier end. */
export async function shrink(
  layer: Layer,
  seed: number,
  rule: string,
  options: SeedOptions = {},
): Promise<SeedOptions> {
  let smallest: SeedOptions = { ...options, logs: false };
  const adopt = async (change: SeedOptions): Promise<boolean> => {
    const candidate = { ...smallest, ...change };
    const fails = (await layer.run(seed, candidate)).failure?.rule === rule;
    if (fails) smallest = candidate;
    return fails;
  };
  const parts = (await layer.partsOf?.(seed)) ?? layer.faults;
  for (const size of [16, 4, 2, 1, 1]) {
    const left = parts.filter((part) => smallest.without?.includes(part) !== true);
    for (let at = left.length - size; at >= 0; at -= size) {
      await adopt({ without: [...left.slice(at, at + size), ...(smallest.without ?? [])] });
    }
  }
  if (layer.faultsMsOf === undefined) return smallest;
  await adopt({ clients: 0 });
  let ms = layer.faultsMsOf(seed, smallest) / 2;
  while (ms >= 50 && (await adopt({ safetyMs: Math.floor(ms) }))) ms /= 2;
  return smallest;
}
