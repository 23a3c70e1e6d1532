import { execFile } from 'node:child_process';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';

const run = promisify(execFile);

/** Upper limit for one call of `systemd-notify`, which waits until systemd has read the message. */
const callMsMax = 10_000;

export interface NotifierOptions {
  /** The environment of the process, with the variables that systemd sets for a service of `Type=notify`. */
  readonly environment: NodeJS.ProcessEnv;
  /** Asked before each ping of the watchdog. Must not reject. */
  readonly isHealthy: () => Promise<boolean>;
  readonly warn: (error: unknown, message: string) => void;
}

/**
 * Tells systemd when the service is ready, that it is healthy, and that it stops. Each message is a call of the program
 * `systemd-notify`, because Node.js cannot send datagrams to Unix sockets. Without `NOTIFY_SOCKET`, every method does
 * nothing. No method throws or rejects.
 */
export class SystemdNotifier {
  readonly #options: NotifierOptions;
  readonly #closing = new AbortController();
  #pings: Promise<void> = Promise.resolve();

  constructor(options: NotifierOptions) {
    this.#options = options;
  }

  /** The service serves. From now on the watchdog is pinged while the process is healthy. */
  async ready(): Promise<void> {
    await this.#send('READY=1');
    const intervalMs = pingIntervalMs(this.#options.environment);
    if (intervalMs !== undefined) this.#pings = this.#ping(intervalMs);
  }

  /** The service begins to stop. The pings continue, because a graceful stop takes some time. */
  async stopping(): Promise<void> {
    await this.#send('STOPPING=1');
  }

  /** Ends the pings. */
  async close(): Promise<void> {
    this.#closing.abort();
    await this.#pings;
  }

  async #ping(intervalMs: number): Promise<void> {
    const { signal } = this.#closing;
    while (!signal.aborted) {
      if (await this.#options.isHealthy()) await this.#send('WATCHDOG=1', signal);
      await pause(intervalMs, undefined, { ref: false, signal }).catch(() => undefined);
    }
  }

  async #send(message: string, signal?: AbortSignal): Promise<void> {
    const { environment: env, warn } = this.#options;
    if (env['NOTIFY_SOCKET'] === undefined) return;
    try {
      await run('systemd-notify', [message], { env, timeout: callMsMax, signal });
    } catch (error) {
      if (signal?.aborted === true) return;
      warn(error, `systemd was not notified of "${message}": check that the program systemd-notify works`);
    }
  }
}

/** Three pings in the time of the watchdog, so that a late one does no harm. Undefined if there is no watchdog. */
function pingIntervalMs(environment: NodeJS.ProcessEnv): number | undefined {
  const { WATCHDOG_USEC: microseconds, WATCHDOG_PID: pid } = environment;
  // A program started by the service inherits the variables, but the watchdog is not meant for it.
  if (microseconds === undefined || (pid !== undefined && Number(pid) !== process.pid)) return undefined;
  const intervalMs = Math.floor(Number(microseconds) / 3_000);
  return intervalMs > 0 ? intervalMs : undefined;
}
