/** A module for NestJS: `holdfast/nestjs`. */

export { currentLock } from './current-lock.ts';
export {
  HOLDFAST,
  InjectHoldfast,
  OncePerTick,
  OnLeader,
  type OnLeaderOptions,
  WithLock,
  type WithLockOptions,
} from './decorators.ts';
export type { HoldfastModuleAsyncOptions, HoldfastModuleOptions } from './module.ts';
export { HoldfastModule } from './module.ts';
