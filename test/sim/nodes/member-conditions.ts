import { RandomStream } from '../../../src/testing/index.ts';

/** How an administrator changes the members in a run. */
export interface Administration {
  /** Machines besides the first members. Their nodes start blank, and wait to be added. */
  readonly spares: number;
  /** Mean time between two requests, in milliseconds. */
  readonly everyMs: number;
  /** The run takes minutes, which automatic changes need. Long timeouts and little work make that cheap. */
  readonly hasLongTimeouts: boolean;
}

/** The shortest `deadAfter` that a policy can have. */
export const deadAfterMs = 60_000;

/** The times of a run with long timeouts. */
export const longTimeouts = {
  electionTimeoutMs: 5_000,
  ttl: 9_000,
  holdMin: 3_000,
  /** How many times longer workers pause. */
  thinkFactor: 25,
  /** How many times rarer faults are, so that some leaders stay long enough for an automatic change. */
  calmFactor: 4,
} as const;

const machinesMax = 7;

interface Run {
  readonly nodes: number;
  readonly electionTimeoutMs: number;
  readonly hasLongTimeouts: boolean;
}

export function drawAdministration(seed: number, { nodes, electionTimeoutMs, hasLongTimeouts }: Run): Administration {
  const stream = new RandomStream(seed, 'administration of members');
  const spares = Math.min(stream.int(1, 3) + (nodes < 3 ? 1 : 0), machinesMax - nodes);
  return { spares, everyMs: electionTimeoutMs * stream.logUniform(0.2, 1), hasLongTimeouts };
}
