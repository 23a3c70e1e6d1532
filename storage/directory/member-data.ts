import { layoutOf, readText } from './layout.ts';

/** The cluster that a data directory belongs to. `unreadable`: to an unknown one, so the data are not lost. */
export type MemberData = { readonly clusterId: string } | 'unreadable' | 'none';

/** Reads only the identity of a data directory, also while a node uses it. */
export async function memberDataIn(dataDir: string): Promise<MemberData> {
  const text = await readText(layoutOf(dataDir).identity);
  if (text === undefined) return 'none';
  try {
    const identity: unknown = JSON.parse(text);
    if (typeof identity !== 'object' || identity === null || !('clusterId' in identity)) return 'unreadable';
    const { clusterId } = identity;
    if (clusterId === null) return 'none';
    return typeof clusterId === 'string' ? { clusterId } : 'unreadable';
  } catch {
    return 'unreadable';
  }
}
