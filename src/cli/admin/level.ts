import { firstLevel, isLevelHeld, levelHold } from '../../commands/index.ts';
import type { NodeStatus } from '../../gateway/index.ts';
import { type ClientFlags, connectWith } from '../common/connect.ts';
import { columns } from '../output/columns.ts';
import { usageFailure } from '../output/exit-codes.ts';
import { print, printJson } from '../output/output.ts';

export interface LevelFlags extends ClientFlags {
  readonly json?: boolean;
  /** Holds the level first. */
  readonly hold?: boolean;
  /** Raises the level first. */
  readonly raise?: boolean;
}

/** Prints the feature level of the cluster, and the levels that each member knows. */
export async function showLevel(flags: LevelFlags): Promise<void> {
  await using client = await connectWith(flags);
  if (flags.hold === true && flags.raise === true) throw usageFailure('--hold, --raise: expected one of them');
  if (flags.hold === true) await client.holdLevel();
  if (flags.raise === true) await client.raiseLevel();
  const isHeld = isLevelHeld(await client.inspect(levelHold.name));
  const { level = firstLevel, members } = await client.status();
  if (flags.json === true)
    return printJson({ level, isHeld, members: members.map(({ id, levels }) => ({ id, levels })) });
  print(`the cluster is at feature level ${level}${isHeld ? ', and the level is frozen' : ''}`);
  print(columns(['NODE', 'KNOWS LEVELS'], members.map(rowOf)));
}

const rowOf = ({ id, levels }: NodeStatus['members'][number]): readonly string[] => [
  id,
  levels === undefined ? 'not connected' : `${levels.min} to ${levels.max}`,
];

export interface TokensFlags extends ClientFlags {
  readonly json?: boolean;
  readonly above: number;
}

/** Raises the counter of fencing tokens. */
export async function raiseTokens({ above, ...flags }: TokensFlags): Promise<void> {
  await using client = await connectWith(flags);
  await client.raiseTokens({ above });
  if (flags.json === true) printJson({ above });
  else print(`all fencing tokens from now on are above ${above}`);
}
