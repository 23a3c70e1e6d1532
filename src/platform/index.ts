/**
 * Clocks, timers, random numbers, logging, async contexts, error stacks and file descriptors of a process. The simulator
 * replaces clocks and random numbers by virtual ones.
 */

export { controllerFollowing, isAbortSignal, whenAborted } from './abort-signals.ts';
export { type Address, formatAddress, isAddress, parseAddress } from './address.ts';
export { bindContext, outsideCallers } from './async-context.ts';
export { Backoff, type BackoffRange, backoffMs, GrowingLimit, isTimeout, jittered } from './backoff.ts';
export { BoundAbortController } from './bound-abort-controller.ts';
export { BoundedMap } from './bounded-map.ts';
export { rethrow, withCallerStack, withoutStack } from './caller-stack.ts';
export { type BootTime, bootClockStepMs, type Clock, type Random, type Timer } from './clock.ts';
export {
  DescriptorReserve,
  type MeasureDescriptors,
  measureDescriptors,
  type ReservePart,
  waitingConnectionsMin,
} from './descriptor-reserve.ts';
export { fullPath, fullPathIfExists } from './full-path.ts';
export { shareHeapFlags } from './heap-limit.ts';
export {
  bareKindOf,
  foreignInputIn,
  hasKnownOption,
  hasSurplusObject,
  hasSurplusOptions,
  isMeantAsOptions,
  surplusOptionsText,
  warnOfBareValue,
  warnOfSurplus,
  warnOfUnknownOptions,
  warnOnce,
} from './ignored-input.ts';
export { inspected } from './inspected.ts';
export { invariant } from './invariant.ts';
export { keepProcessAlive } from './keep-alive.ts';
export { limitConnections } from './limit-connections.ts';
export { LoggedReasons, LogLimit } from './log-limits.ts';
export { guardedLogger, type Logger, report, silentLogger, testLogger } from './logger.ts';
export { isLoopback, literalOf } from './loopback.ts';
export { canWatchMemory, isMemoryLow, type Memory, type MemoryUse, measureMemory } from './memory.ts';
export { MemoryWarnings } from './memory-warnings.ts';
export { type MessageFirstLogger, messageFirst } from './message-first.ts';
export { limitOpening } from './opening-limit.ts';
export { encryptionNeeded, lossInTermsOfFlags, optionAdvice } from './option-advice.ts';
export { packageFile, packageVersion } from './own-package.ts';
export { pooledCopy } from './pooled-copy.ts';
export { readMsgpack } from './read-msgpack.ts';
export { RecentAmounts } from './recent-amounts.ts';
export { systemClock, systemRandom } from './system-clock.ts';
export { codeOf, errorsIn, fieldOf, isAbortOf, messageOf } from './thrown.ts';
export { unpatchedTimers } from './unpatched-timers.ts';
export { raceClock, repeat, sleep, waitAtMost } from './waiting.ts';
