interface Watch {
  readonly listeners: Set<() => void>;
  readonly fire: () => void;
}

/** One item for each signal that has listeners in this package. */
const watches = new WeakMap<AbortSignal, Watch>();

/**
 * Calls `listener` when the signal aborts, unless the returned function is called first. All calls share a single
 * listener on the signal, which is removed when nobody waits. Otherwise Node would warn of a leak at the eleventh
 * listener. `listener` must not be registered twice, and the signal must not have aborted yet.
 */
export const whenAborted = (signal: AbortSignal, listener: () => void): (() => void) => {
  const watch = watches.get(signal) ?? watchOver(signal);
  watch.listeners.add(listener);
  return () => {
    if (watch.listeners.delete(listener) && watch.listeners.size === 0) stopWatching(signal, watch);
  };
};

/**
 * A controller that also aborts with `given`, and the function that ends this. `AbortSignal.any` would not do, because a signal
 * keeps each derived signal alive for as long as that has a listener.
 */
export function controllerFollowing(given: AbortSignal | undefined): readonly [AbortController, forget: () => void] {
  const controller = new AbortController();
  const abort = (): void => controller.abort(given?.reason);
  if (given?.aborted === true) abort();
  return [controller, given?.aborted === false ? whenAborted(given, abort) : () => undefined];
}

/** `instanceof` would refuse a signal of another VM context. */
export const isAbortSignal = (value: unknown): value is AbortSignal =>
  typeof Object(value).throwIfAborted === 'function';

const watchOver = (signal: AbortSignal): Watch => {
  const listeners = new Set<() => void>();
  const fire = (): void => {
    const called = [...listeners];
    listeners.clear();
    stopWatching(signal, watch);
    for (const listener of called) callAlone(listener);
  };
  const watch: Watch = { listeners, fire };
  watches.set(signal, watch);
  signal.addEventListener('abort', fire, { once: true });
  return watch;
};

const stopWatching = (signal: AbortSignal, watch: Watch): void => {
  signal.removeEventListener('abort', watch.fire);
  if (watches.get(signal) === watch) watches.delete(signal);
};

/**
 * An exception in one listener must not prevent the others from running. It becomes an uncaught exception, as for
 * separate listeners.
 */
const callAlone = (listener: () => void): void => {
  try {
    listener();
  } catch (error) {
    process.nextTick(() => {
      throw error;
    });
  }
};
