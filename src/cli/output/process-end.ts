import { isatty } from 'node:tty';

/** The standard streams that were terminals when the program started. */
const terminals: readonly number[] = [0, 1, 2].filter((descriptor) => isatty(descriptor));

/** Upper limit for the delivery of a signal to this process. */
const signalMsMax = 1_000;

/**
 * Exits with this code, or by SIGHUP if the terminal is closed. `process.exit` restores the modes of the terminal, and
 * Node.js can abort with a stack trace if that fails.
 */
export function endProcess(code: number): void {
  if (process.platform !== 'win32' && terminals.some((descriptor) => !isatty(descriptor))) {
    process.removeAllListeners('SIGHUP');
    process.kill(process.pid, 'SIGHUP');
    // Another thread may receive the signal slightly later, and `process.exit` must not run before that.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, signalMsMax);
  }
  process.exit(code);
}
