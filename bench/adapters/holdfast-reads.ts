import type { HoldfastClient } from 'holdfast';
import type { PreparedRead, ReadKind } from '../load-generator/lock-client.ts';

type Reader = Pick<HoldfastClient, 'acquireLock' | 'inspect' | 'singleFlight'>;

/** The longest allowed time, so that no result expires during a run. */
const keepFor = 86_400_000;

/** Creates the hold or the result under `name` that a read of this kind finds. */
export async function prepareRead(reader: Reader, kind: ReadKind, name: string): Promise<PreparedRead> {
  if (kind === 'kept-result') {
    await reader.singleFlight(name, () => 'kept', { keepFor });
    const read = async (): Promise<boolean> =>
      (await reader.singleFlight(name, () => 'computed again', { keepFor })).value === 'kept';
    return { read };
  }
  const held = await reader.acquireLock(name);
  if (kind === 'verify') return { held, read: () => held.verify() };
  return { held, read: async () => (await reader.inspect(name)).holders.length === 1 };
}
