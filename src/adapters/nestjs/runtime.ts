import { Logger, type OnApplicationBootstrap, type OnApplicationShutdown } from '@nestjs/common';
import type { DiscoveryService, MetadataScanner } from '@nestjs/core';
import type { Leadership } from '../../election/index.ts';
import { wrongType } from '../../errors.ts';
import type { HoldfastNode } from '../../holdfast.ts';
import type { HoldfastClient } from '../../provider/index.ts';
import { isJobRegistry, type JobRegistry, scheduledTimeOf } from './cron-slot.ts';

/** Metadata of a method with `@OnLeader`. */
export interface LeaderMetadata {
  readonly election: string;
  readonly value: string | undefined;
}

export const leaderKey = 'holdfast:leader';

/** How long an application may take to call `enableShutdownHooks` after its start, in milliseconds. */
const hooksMs = 1_000;

/** Runs the methods with `@OnLeader`, and closes the node or client when the application has shut down. */
export class HoldfastRuntime implements OnApplicationBootstrap, OnApplicationShutdown {
  readonly provider: HoldfastNode | HoldfastClient;
  readonly #discovery: DiscoveryService;
  readonly #scanner: MetadataScanner;
  readonly #logger = new Logger('Holdfast');
  readonly #shutdown = new AbortController();
  #terms: readonly Promise<void>[] = [];
  /** Calls of methods that hold a lock, or wait for one. */
  readonly #calls = new Set<Promise<unknown>>();
  #registry: JobRegistry | undefined;
  #hooksTimer: NodeJS.Timeout | undefined;

  constructor(
    provider: HoldfastNode | HoldfastClient,
    { discovery, scanner }: { readonly discovery: DiscoveryService; readonly scanner: MetadataScanner },
  ) {
    this.provider = provider;
    this.#discovery = discovery;
    this.#scanner = scanner;
  }

  onApplicationBootstrap(): void {
    this.#terms = this.#instances.flatMap((instance) => this.#campaigns(instance));
    this.#hooksTimer = setTimeout(() => this.#checkHooks(), hooksMs).unref();
  }

  /** Only here, because jobs and requests that are still running need their locks before. */
  async onApplicationShutdown(): Promise<void> {
    clearTimeout(this.#hooksTimer);
    this.#shutdown.abort();
    await Promise.allSettled([...this.#terms, ...this.#calls]);
    await this.provider.close();
  }

  /**
   * Runs a call that needs a lock, and keeps the node or client open until it has ended. The call must stop waiting for its
   * lock when `signal` aborts, because the application shuts down then.
   */
  async run<T>(call: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const running = call(this.#shutdown.signal);
    this.#calls.add(running);
    try {
      return await running;
    } finally {
      this.#calls.delete(running);
    }
  }

  /** The scheduled time for which `@Cron` calls this method now. */
  async scheduledTimeOf(method: object): Promise<number> {
    const now = Date.now();
    // A job that starts at one of its times fires before it is registered, and perhaps before this module has started.
    await Promise.resolve();
    this.#registry ??= this.#instances.find(isJobRegistry);
    return scheduledTimeOf(method, this.#registry, now);
  }

  get #instances(): readonly object[] {
    const instances = new Set<object>();
    for (const { instance } of [...this.#discovery.getProviders(), ...this.#discovery.getControllers()]) {
      if (typeof instance === 'object' && instance !== null) instances.add(instance);
    }
    return [...instances];
  }

  #campaigns(instance: object): readonly Promise<void>[] {
    const prototype: object | null = Object.getPrototypeOf(instance);
    if (prototype === null) return [];
    return this.#scanner.getAllMethodNames(prototype).flatMap((name) => {
      const method: unknown = Reflect.get(instance, name);
      if (typeof method !== 'function') return [];
      const metadata: LeaderMetadata | undefined = Reflect.getMetadata(leaderKey, method);
      if (metadata === undefined) return [];
      if (Reflect.hasMetadata('SCHEDULER_TYPE', method)) {
        throw wrongType(`${name} has @OnLeader and a schedule: use @OncePerTick for a scheduled job`);
      }
      return [this.#lead(metadata, (leadership, stop) => Reflect.apply(method, instance, [leadership, stop]))];
    });
  }

  async #lead(
    { election, value }: LeaderMetadata,
    lead: (leadership: Leadership, stop: AbortSignal) => Promise<void> | void,
  ): Promise<void> {
    const { signal } = this.#shutdown;
    const onError = (error: unknown): void => this.#logger.error(error, `a term of ${election} failed`);
    try {
      await this.provider.createElection(election).run({ value, signal, onError, lead });
    } catch (error) {
      this.#logger.error(error, `this process no longer campaigns for ${election}`);
    }
  }

  /** Nest listens to signals only if it was asked to. Without that, a stop loses the locks until the session expires. */
  #checkHooks(): void {
    if (['SIGTERM', 'SIGINT'].some((signal) => process.listenerCount(signal) > 0)) return;
    this.#logger.warn('call app.enableShutdownHooks(), or a stopped process keeps its locks until its session expires');
  }
}
