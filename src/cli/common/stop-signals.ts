export type StopSignal = 'SIGTERM' | 'SIGINT' | 'SIGBREAK' | 'SIGHUP';

/**
 * The signals that ask a process to stop. Windows sends no SIGTERM. It has SIGBREAK for Ctrl+Break, and SIGHUP for a
 * console that is closed, some seconds before it kills the process.
 */
export const stopSignals = (): readonly StopSignal[] =>
  process.platform === 'win32' ? ['SIGTERM', 'SIGINT', 'SIGBREAK', 'SIGHUP'] : ['SIGTERM', 'SIGINT'];

/** For commands that also end with their terminal. Only `serve` has another use for SIGHUP. */
export const foregroundStopSignals = (): readonly StopSignal[] => [...new Set([...stopSignals(), 'SIGHUP'] as const)];

/** Until the disposal, the `foregroundStopSignals` call `listener` instead of ending the process. */
export function onStopSignal(listener: (signal: StopSignal) => void): Disposable {
  const listening = new DisposableStack();
  for (const signal of foregroundStopSignals()) {
    process.on(signal, listener);
    listening.defer(() => process.off(signal, listener));
  }
  return listening;
}
