import { syncBuiltinESMExports } from 'node:module';
import threads, { type ResourceLimits, type WorkerOptions } from 'node:worker_threads';

/** Each thread that starts from now on first runs this module, until the returned function is called. */
export function preloadInThreads(module: URL, resourceLimits: ResourceLimits = {}): () => void {
  const { Worker } = threads;
  const use = (replacement: typeof Worker): void => {
    Object.assign(threads, { Worker: replacement });
    syncBuiltinESMExports();
  };
  use(
    class extends Worker {
      constructor(file: string | URL, options: WorkerOptions = {}) {
        super(file, { resourceLimits, ...options, execArgv: [...(options.execArgv ?? []), '--import', module.href] });
      }
    },
  );
  return () => use(Worker);
}
