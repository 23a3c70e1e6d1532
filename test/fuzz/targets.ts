import type { Target } from './parser.ts';
import { backups } from './targets/backups.ts';
import { client } from './targets/client.ts';
import { frames } from './targets/frames.ts';
import { leveldb } from './targets/leveldb.ts';
import { log } from './targets/log.ts';
import { peer } from './targets/peer.ts';

const targets: Readonly<Record<string, Target>> = { client, peer, frames, log, leveldb, backups };

export const targetNames: readonly string[] = Object.keys(targets);

export function targetCalled(name: string): Target {
  const target = Object.hasOwn(targets, name) ? targets[name] : undefined;
  if (target === undefined)
    throw new RangeError(`there is no target called ${name}; there are ${targetNames.join(',')}`);
  return target;
}
