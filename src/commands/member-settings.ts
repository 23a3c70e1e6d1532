import * as field from './fields.ts';
import { isNodeId } from './node-id.ts';

/** How the leader changes the voters by itself. */
export interface MemberSettings {
  /** Observers become voters as the cluster grows: one voter up to two members, three up to four, then five. */
  readonly hasAutoVoters: boolean;
  /** Another member takes the vote of a voter that has been silent for `deadAfterMs`. */
  readonly replacesDead: boolean;
  readonly deadAfterMs: number;
  /** The node ids of members that must never vote. */
  readonly observers: readonly string[];
}

export const defaultMemberSettings: MemberSettings = {
  hasAutoVoters: false,
  replacesDead: false,
  deadAfterMs: 600_000,
  observers: [],
};

/**
 * The settings of a cluster that its processes join by themselves, until an administrator changes them. A minute is longer
 * than a restart, and there may be no administrator to replace a voter.
 */
export const automaticMemberSettings: MemberSettings = {
  hasAutoVoters: true,
  replacesDead: true,
  deadAfterMs: 60_000,
  observers: [],
};

/** The settings for members, encoded for a command or a row. */
export const memberSettingsField: field.Field<MemberSettings> = (value, what) => {
  if (!Array.isArray(value) || value.length < 3) throw new field.FieldError(`${what} has no settings for members`);
  const [hasAutoVoters, replacesDead, deadAfterMs, ...observers]: readonly unknown[] = value;
  return {
    hasAutoVoters: field.flag(hasAutoVoters, 'its choice of voters'),
    replacesDead: field.flag(replacesDead, 'its replacement of dead voters'),
    deadAfterMs: field.positive(deadAfterMs, 'its time until a voter is dead'),
    observers: observers.map((nodeId) => nodeName(nodeId, 'an observer')),
  };
};

const nodeName: field.Field<string> = (value, what) => {
  if (isNodeId(value)) return value;
  throw new field.FieldError(`${what} is ${field.shown(value)}, expected a node id`);
};
