/** The words by which a message names each cause. The checks read messages as a user does. */
const words = {
  'blocked or stopped': /: the event loop was blocked or this process did not run for at least (\d+) ms.*sessionTtl/,
  blocked: /: the event loop was blocked for at least (\d+) ms.*maxEventLoopBlock/,
  stopped: /: this process did not run for at least (\d+) ms.*sessionTtl/,
  'thread stopped': /: the thread of Holdfast did not run for at least (\d+) ms.*sessionTtl/,
  suspended: /: the machine was suspended for (\d+) ms\. .*sessionTtl/,
  unreachable: /: no node was reachable in time: .*sessionTtl/,
  leaderless: /: no leader was known: .*holdfast status/,
  late: /: answers came too late: the last one took (\d+) ms.*sessionTtl/,
  maxHold: /: its maximum hold has passed\. Raise maxHold \((\d+) ms\)/,
  operator: /: an administrator (?:or a steal ended it by force|closed its session).*--ask/,
} as const;

export type Cause = keyof typeof words;

export interface NamedCause {
  readonly cause: Cause;
  /** The duration in the message; 0 if it has none. */
  readonly ms: number;
}

const isCause = (name: string): name is Cause => Object.hasOwn(words, name);

/** The causes that a message names, each with its remedy. */
export const causesIn = (message: string): readonly NamedCause[] =>
  Object.entries(words).flatMap(([cause, pattern]) => {
    const found = pattern.exec(message);
    return found !== null && isCause(cause) ? [{ cause, ms: Number(found[1] ?? 0) }] : [];
  });
