import { convertProcessSignalToExitCode } from 'node:util';
import { homePath, variableIn } from '../../config/index.ts';
import { messageOf, systemClock, systemRandom } from '../../platform/index.ts';
import { createSidecarServer, listenAt, Sidecar, socketPath } from '../../sidecar/index.ts';
import { type ClientFlags, connectWith } from '../common/connect.ts';
import { durationFlag } from '../common/duration.ts';
import { foregroundStopSignals } from '../common/stop-signals.ts';
import { endBackgroundOutput } from '../output/background-output.ts';
import { usageFailure } from '../output/exit-codes.ts';
import { printError } from '../output/output.ts';
import { endProcess } from '../output/process-end.ts';

export interface SidecarFlags extends ClientFlags {
  readonly socket?: string;
  readonly allowGroup?: boolean;
  /** The session TTL in milliseconds. */
  readonly ttl?: number;
  /** Milliseconds. */
  readonly grace: number;
}

/** Time limit for the log after a second signal. */
const hurriedLogMs = 50;

/**
 * Serves callers until a signal. Closing the client frees all its locks at once, so only `Sidecar.stop` does that. Any other end of
 * the process leaves them held until the session expires, which is after every promise.
 */
export async function runSidecar(flags: SidecarFlags): Promise<void> {
  const socket = flags.socket ?? variableIn(process.env, 'socket', 'path');
  if (socket === undefined) throw usageFailure('name the socket to create: pass --socket, or set HOLDFAST_SOCKET');
  const path = socketPath(homePath(socket));
  const sessionTtl = flags.ttl ?? sessionTtlIn(process.env);
  const signalled = firstSignal();
  const provider = await Promise.race([connectWith(flags, { sessionTtl }), signalled]);
  if (provider === undefined) return;
  const sidecar = new Sidecar({ provider, clock: systemClock, random: systemRandom, log: printError });
  const server = createSidecarServer(sidecar, systemClock);
  const removeSocket = await listenAt(server, path, flags.allowGroup === true ? 'group' : 'user');
  server.on('error', (error) => printError(`a connection could not be accepted: ${messageOf(error)}`));
  printError(`the sidecar listens at ${path}`);
  await signalled;
  printError(
    `the sidecar is stopping. It renews holds for up to ${flags.grace} ms, and then waits until they have run out`,
  );
  await sidecar.stop(flags.grace);
  removeSocket();
}

function sessionTtlIn(environment: NodeJS.ProcessEnv): number | undefined {
  const text = variableIn(environment, 'sessionTtl', 'duration');
  return text === undefined ? undefined : durationFlag('HOLDFAST_SESSION_TTL')(text);
}

/** Resolves at the first stop signal. The second one ends the process. */
function firstSignal(): Promise<undefined> {
  return new Promise((resolve) => {
    let isStopping = false;
    const take = (signal: NodeJS.Signals): void => {
      if (isStopping) {
        printError(`the sidecar exits at a second signal. Its locks stay held until its session expires`);
        void endBackgroundOutput(hurriedLogMs).then(() => endProcess(convertProcessSignalToExitCode(signal)));
      }
      isStopping = true;
      resolve(undefined);
    };
    for (const signal of foregroundStopSignals()) process.on(signal, take);
  });
}
