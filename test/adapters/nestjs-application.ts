import { format } from 'node:util';
import { Logger, type LoggerService, Module, type ModuleMetadata } from '@nestjs/common';
import { onTestFinished } from 'vitest';

/** Applies decorators from top to bottom, as the compiler does with `experimentalDecorators`. */
export const decorate = (target: object, method: string, ...decorators: readonly MethodDecorator[]): void => {
  for (const decorator of decorators.toReversed()) {
    const descriptor = Object.getOwnPropertyDescriptor(target, method) ?? {};
    Object.defineProperty(target, method, decorator(target, method, descriptor) ?? descriptor);
  }
};

export function moduleOf(metadata: ModuleMetadata): new () => object {
  class App {}
  Module(metadata)(App);
  return App;
}

/** A logger for Nest, with the warnings and errors that it has got. Like Nest's own, it shows the fields of an error. */
export function recordingLogger(): { readonly logger: LoggerService; readonly log: readonly string[] } {
  const log: string[] = [];
  const note = (text: unknown): void => {
    // A busy machine can pause any test.
    if (!/enableShutdownHooks|^this process did not run/.test(String(text))) log.push(format(text));
  };
  onTestFinished(() => Logger.overrideLogger(false));
  return { log, logger: { log: () => undefined, warn: note, error: note } };
}
