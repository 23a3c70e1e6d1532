import {
  type BeforeApplicationShutdown,
  Logger,
  type OnApplicationBootstrap,
  type OnApplicationShutdown,
} from '@nestjs/common';
import { type DiscoveryService, MetadataScanner } from '@nestjs/core';
import type { Leadership } from '../../api/election/index.ts';
import { checkWork } from '../../api/locks/index.ts';
import type { HoldfastProvider } from '../../api/provider/index.ts';
import { partiesTextOf, wrongType } from '../../errors.ts';
import { closingWaitMs, closingWorkMs, finishWork, keptIn, LockWaits } from '../application/lock-waits.ts';
import { isJobRegistry, type JobRegistry, scheduledTimeOf } from './cron-slot.ts';

/** Metadata of a method with `@OnLeader`. */
export interface LeaderMetadata {
  readonly election: string;
  readonly value: string | undefined;
}

type Running = Record<'jobs' | 'calls' | 'lazyResults', Set<Promise<unknown>>>;

export const leaderKey = 'holdfast:leader';

/** How long an application may take to call `enableShutdownHooks` after its start, in milliseconds. */
const hooksMs = 1_000;

/**
 * Runs the methods with `@OnLeader`, and shuts down in two steps. Leaders and jobs end first, while the modules that they use
 * are still open. The node or client closes last, because requests and other modules need their locks until then.
 */
export class HoldfastRuntime implements OnApplicationBootstrap, BeforeApplicationShutdown, OnApplicationShutdown {
  readonly provider: HoldfastProvider;
  readonly logger: Logger = new Logger('Holdfast');
  readonly startedAt: number = Date.now();
  /** Of methods with `@WithLock`. */
  readonly waits: LockWaits = new LockWaits(closingWaitMs);
  /** Of such methods that are called under another lock. Their end breaks off work that has begun. */
  readonly nestedWaits: LockWaits = new LockWaits(closingWorkMs);
  /** Of scheduled jobs. They end at once, because another process can take the tick. */
  readonly tickWaits: LockWaits = new LockWaits(0);
  readonly #discovery: DiscoveryService;
  readonly #scanner = new MetadataScanner();
  readonly #shutdown = new AbortController();
  /** `jobs` are campaigns and ticks, and `calls` those of methods that hold a lock or wait for one. */
  readonly #running: Running = { jobs: new Set(), calls: new Set(), lazyResults: new Set() };
  #registry: JobRegistry | undefined;
  #hooksTimer: NodeJS.Timeout | undefined;

  constructor(provider: HoldfastProvider, discovery: DiscoveryService) {
    this.provider = provider;
    this.#discovery = discovery;
  }

  onApplicationBootstrap(): void {
    for (const [instance, isBuilt] of this.#instances) this.#campaign(instance, isBuilt);
    this.#hooksTimer = setTimeout(() => this.#checkHooks(), hooksMs).unref();
  }

  async beforeApplicationShutdown(): Promise<void> {
    clearTimeout(this.#hooksTimer);
    this.#shutdown.abort();
    this.waits.close();
    this.nestedWaits.close();
    this.tickWaits.close();
    await Promise.allSettled(this.#running.jobs);
  }

  async onApplicationShutdown(): Promise<void> {
    const { calls, lazyResults } = this.#running;
    while (calls.size > 0) await Promise.allSettled(calls);
    // A stream or an Observable may never end.
    await finishWork(lazyResults);
    // Further calls may have begun meanwhile.
    while (calls.size > 0) await Promise.allSettled(calls);
    await this.provider.close();
  }

  /** Lets the shutdown wait for this work. */
  keep<T>(kind: keyof Running, work: Promise<T>): Promise<T> {
    return keptIn(this.#running[kind], work);
  }

  /** The scheduled time for which `@Cron` calls this method now. */
  async scheduledTimeOf(method: object): Promise<number> {
    const now = Date.now();
    // A job that starts at one of its times fires before it is registered, and perhaps before this module has started.
    await Promise.resolve();
    return scheduledTimeOf(method, this.registry, now);
  }

  /** Whether the scheduler is calling a job at this moment. After a stall, it can do that twice for one slot. */
  get isTicking(): boolean {
    return [...(this.registry?.getCronJobs().values() ?? [])].some((job) => job.isCallbackRunning === true);
  }

  /** Undefined without `ScheduleModule`. */
  protected get registry(): JobRegistry | undefined {
    this.#registry ??= [...this.#instances.keys()].find(isJobRegistry);
    return this.#registry;
  }

  /** False for the placeholder of a provider that Nest builds for each request or consumer: its constructor has not run. */
  get #instances(): ReadonlyMap<object, boolean> {
    const instances = new Map<object, boolean>();
    for (const wrapper of [...this.#discovery.getProviders(), ...this.#discovery.getControllers()]) {
      const { instance } = wrapper;
      const isBuilt = wrapper.isDependencyTreeStatic() && !wrapper.isTransient;
      if (typeof instance === 'object' && instance !== null) instances.set(instance, isBuilt);
    }
    return instances;
  }

  #campaign(instance: object, isBuilt: boolean): void {
    const prototype: object | null = Object.getPrototypeOf(instance);
    if (prototype === null) return;
    for (const name of this.#scanner.getAllMethodNames(prototype)) {
      const method: unknown = Reflect.get(instance, name);
      if (typeof method !== 'function') continue;
      const metadata: LeaderMetadata | undefined = Reflect.getMetadata(leaderKey, method);
      if (metadata === undefined) continue;
      if (Reflect.hasMetadata('SCHEDULER_TYPE', method)) {
        throw wrongType(`${name} has @OnLeader and a schedule: use @OncePerTick for a scheduled job`);
      }
      checkWork(method, `the method ${name}`);
      if (isBuilt) {
        void this.keep('jobs', this.#lead(metadata, method.bind(instance)));
        continue;
      }
      this.logger.warn(
        `${instance.constructor.name}.${name} does not campaign for ${metadata.election}: @OnLeader needs a provider ` +
          'of the default scope, which depends on no request-scoped one',
      );
    }
  }

  async #lead(
    { election, value }: LeaderMetadata,
    lead: (leadership: Leadership, stop: AbortSignal) => Promise<void> | void,
  ): Promise<void> {
    const { signal } = this.#shutdown;
    const onError = (error: unknown): void =>
      this.logger.error(error, `a term of ${election} failed${partiesTextOf(error)}`);
    try {
      await this.provider.createElection(election).run({ value, signal, onError, lead });
    } catch (error) {
      this.logger.error(error, `this process no longer campaigns for ${election}`);
    }
  }

  /** Nest listens to signals only if it was asked to. Without that, a stop loses the locks until the session expires. */
  #checkHooks(): void {
    if (['SIGTERM', 'SIGINT'].some((signal) => process.listenerCount(signal) > 0)) return;
    this.logger.warn('call app.enableShutdownHooks(), or a stopped process keeps its locks until its session expires');
  }
}

/** For an application that provides `HOLDFAST` without `HoldfastModule`, as a test does. Nest calls none of its hooks. */
export class RuntimeWithoutModule extends HoldfastRuntime {
  /** Without a scheduler, each call is a tick of its own, so that a test can call a job. */
  override async scheduledTimeOf(method: object): Promise<number> {
    return this.registry === undefined ? Date.now() : super.scheduledTimeOf(method);
  }
}
