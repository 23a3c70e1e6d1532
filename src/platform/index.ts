/**
 * Clocks, timers, random numbers, logging, async contexts and error stacks of a process. The simulator replaces clocks and random numbers by virtual
 * ones.
 */

export { reasonOf, whenAborted } from './abort-signals.ts';
export { bindContext, outsideCallers } from './async-context.ts';
export { BoundAbortController } from './bound-abort-controller.ts';
export { rethrow, withCallerStack } from './caller-stack.ts';
export type { Clock, Random, Timer } from './clock.ts';
export { inspected } from './inspected.ts';
export { keepProcessAlive } from './keep-alive.ts';
export { loadPart } from './load-part.ts';
export { guardedLogger, type Logger, report, silentLogger, testLogger } from './logger.ts';
export { type MessageFirstLogger, messageFirst } from './message-first.ts';
export { limitOpening } from './opening-limit.ts';
export { pooledCopy } from './pooled-copy.ts';
export { inScratchBuffer } from './scratch-buffer.ts';
export { systemClock, systemRandom } from './system-clock.ts';
export { isAbortOf, messageOf } from './thrown.ts';
export { unpatchedTimers } from './unpatched-timers.ts';
