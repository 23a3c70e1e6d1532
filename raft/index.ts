/** The Raft algorithm as a deterministic state machine without I/O. It replicates bytes and knows nothing of locks. */

export * from './config.ts';
export { ConfigurationError, decodeConfiguration, encodeConfiguration } from './config-codec.ts';
export { Core } from './core.ts';
export * from './effects.ts';
export * from './input.ts';
export { InvariantViolation } from './invariant.ts';
export * from './log-write.ts';
export { type MemberChange, waitingLearner } from './membership-change.ts';
export * from './message.ts';
export * from './options.ts';
export * from './status.ts';
export * from './types.ts';
export { incarnationOf, memberId, nodeIdOf } from './types.ts';
