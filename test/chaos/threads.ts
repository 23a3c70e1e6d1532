import type { ThreadOptions } from './messages.ts';

export const threadModes = ['none', 'some', 'all'] as const;

/** Which processes of a run use the option `thread`. */
export type ThreadMode = (typeof threadModes)[number];

/** The options of the process with this name, such as `n1` or `c2`. The README has them as a table. */
export function threadOptionsOf(name: string, mode: ThreadMode, ttlMs: number): ThreadOptions {
  const limited = { thread: true, maxEventLoopBlock: 1.5 * ttlMs };
  const [plain, without] = [{ thread: true }, { thread: false }];
  const some = name.startsWith('n') ? [limited, plain, without] : [limited, without];
  const inTurn = { none: [without], some, all: [limited, plain] }[mode];
  return inTurn[(Number(name.slice(1)) - 1) % inTurn.length] ?? without;
}
