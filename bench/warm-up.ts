import type { Commands } from './load-generator/messages.ts';
import type { LoadProcess } from './processes/load-process.ts';
import type { Deployment } from './subjects/deployment.ts';

/** Pairs at once in each process. */
const workers = 4;

/** A load generator must answer within a minute, also on a machine that is busy. */
const pairsPerCommand = 250;

/** Acquires and releases `pairs` times, spread over all processes that load comes from. */
export async function warmUp(
  { generators }: Pick<Deployment, 'generators'>,
  pairs: number,
  timeoutMs?: number,
): Promise<void> {
  const share = Math.ceil(pairs / generators.length);
  await Promise.all(
    generators.map((generator, at) => warm(generator, { pairs: share, name: `warm/${at}`, timeoutMs })),
  );
}

async function warm(generator: LoadProcess, command: Omit<Commands['warm'], 'workers'>): Promise<void> {
  for (let left = command.pairs; left > 0; left -= pairsPerCommand) {
    await generator.ask('warm', { ...command, pairs: Math.min(left, pairsPerCommand), workers });
  }
}
