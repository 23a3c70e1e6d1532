import { type Codec, record, repeated } from './codec.ts';
import { defaultDeadAfterMs } from './dead-after.ts';
import * as field from './fields.ts';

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
  deadAfterMs: defaultDeadAfterMs,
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

/** The settings for members in a command or a row. */
export const memberSettingsCodec: Codec<MemberSettings> = record<MemberSettings>({
  hasAutoVoters: field.flag,
  replacesDead: field.flag,
  deadAfterMs: field.positive,
  observers: repeated(field.nodeId),
});
