import { types } from 'node:util';
import {
  type DynamicModule,
  type InjectionToken,
  Logger,
  Module,
  type ModuleMetadata,
  type OptionalFactoryDependency,
  type Provider,
} from '@nestjs/common';
import { DiscoveryModule, DiscoveryService } from '@nestjs/core';
import type { HoldfastProvider } from '../../api/provider/index.ts';
import { partiesTextOf } from '../../errors.ts';
import type { ConnectOptions, HoldfastOptions, JoiningOptions, SharedNodeOptions } from '../../options.ts';
import { type Logger as HoldfastLogger, silentLogger, warnOfUnknownOptions } from '../../platform/index.ts';
import { openProvider } from '../application/open-provider.ts';
import { HOLDFAST } from './decorators.ts';
import { HttpCallersModule } from './http-callers.ts';
import { HoldfastRuntime } from './runtime.ts';

/** Options of `Holdfast.connect` if they have `endpoints`, otherwise those of `Holdfast.open`. */
export type HoldfastModuleOptions = HoldfastOptions | SharedNodeOptions | JoiningOptions | ConnectOptions;

/** Options of `HoldfastModule.forRootAsync`. */
export interface HoldfastModuleAsyncOptions extends Pick<ModuleMetadata, 'imports'> {
  /** What `useFactory` gets as arguments, such as `ConfigService`. */
  readonly inject?: (InjectionToken | OptionalFactoryDependency)[] | undefined;
  /** Returns the options of the node or client. */
  readonly useFactory: (...args: never[]) => HoldfastModuleOptions | Promise<HoldfastModuleOptions>;
}

/**
 * A global module with a node or client, for `@InjectHoldfast()`, `@WithLock`, `@OnLeader` and `@OncePerTick`. Closes
 * it in `onApplicationShutdown`, so the application must call `enableShutdownHooks`.
 *
 * @example
 * ```ts
 * import { Module } from '@nestjs/common';
 * import { HoldfastModule } from 'holdfast/nestjs';
 *
 * @Module({ imports: [HoldfastModule.forRoot({ endpoints: ['127.0.0.1:7400'] })] })
 * class AppModule {}
 * ```
 */
// biome-ignore lint/complexity/noStaticOnlyClass: Nest knows modules by their classes.
export class HoldfastModule {
  /**
   * The options are those of `Holdfast.open`, or with `endpoints` those of `Holdfast.connect`. The start of the
   * application rejects if that call does.
   */
  static forRoot(options: HoldfastModuleOptions): DynamicModule {
    return moduleWith({ provide: HOLDFAST, useFactory: () => start(options) });
  }

  /** For options that depend on other providers, such as `ConfigService`. */
  static forRootAsync(options: HoldfastModuleAsyncOptions): DynamicModule {
    warnOfUnknownOptions('forRootAsync', options, ['imports', 'inject', 'useFactory']);
    const { imports = [], inject = [], useFactory } = options;
    const open = async (...args: never[]): Promise<HoldfastProvider> => start(await useFactory(...args));
    return moduleWith({ provide: HOLDFAST, inject, useFactory: open }, imports);
  }
}

// The sources are compiled without decorators.
Module({})(HoldfastModule);

const moduleWith = (provider: Provider, imports: DynamicModule['imports'] = []): DynamicModule => ({
  module: HoldfastModule,
  global: true,
  imports: [DiscoveryModule, HttpCallersModule, ...imports],
  providers: [
    provider,
    {
      provide: HoldfastRuntime,
      inject: [HOLDFAST, DiscoveryService],
      useFactory: (node: HoldfastProvider, discovery: DiscoveryService) => new HoldfastRuntime(node, discovery),
    },
  ],
  exports: [HOLDFAST, HoldfastRuntime],
});

const start = ({ logger = nestLogger(), ...options }: HoldfastModuleOptions): Promise<HoldfastProvider> =>
  openProvider({ ...options, logger });

/** Warnings and errors go to the log of the application. */
function nestLogger(): HoldfastLogger {
  const logger = new Logger('Holdfast');
  const log =
    (logLevel: 'warn' | 'error') =>
    ({ err, ...about }: { readonly err?: unknown }, text: string): void => {
      const subject = Object.entries(about).map(([name, value]) => ` ${name}=${String(value)}`);
      const error = types.isNativeError(err) ? err : undefined;
      const cause = error === undefined ? '' : `: ${error.message}${partiesTextOf(error)}`;
      if (logLevel === 'warn') logger.warn(`${text}${cause}${subject.join('')}`);
      else logger.error(`${text}${cause}${subject.join('')}`, error?.stack);
    };
  return { ...silentLogger, warn: log('warn'), error: log('error') };
}
