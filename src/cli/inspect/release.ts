import { hostname, userInfo } from 'node:os';
import type { OperatorOptions } from '../../api/locks/index.ts';
import { type ClientFlags, connectWith } from '../common/connect.ts';
import { exitCodes, usageFailure } from '../output/exit-codes.ts';
import { print, printError, printJson } from '../output/output.ts';

/** Actor and reason that the cluster records. */
export interface OperatorFlags extends ClientFlags {
  readonly json?: boolean;
  readonly actor?: string;
  readonly reason?: string;
}

export interface ReleaseFlags extends OperatorFlags {
  readonly force?: boolean;
  /** Only asks the holders to release the lock. */
  readonly ask?: boolean;
  /** Releases only the hold with this token. Default: all holds of the lock. */
  readonly token?: number;
}

/** Releases a lock that other processes hold, or asks them to do it. Returns the exit code. */
export async function releaseLock(name: string, flags: ReleaseFlags): Promise<number> {
  if ((flags.force === true) === (flags.ask === true)) {
    throw usageFailure(
      `the holder of ${JSON.stringify(name)} may still be working when others get the lock: ` +
        'pass --force, or --ask the holder to release it',
    );
  }
  const by = { ...operatorOf(flags), token: flags.token };
  await using client = await connectWith(flags);
  const released = await (flags.ask === true ? client.requestRevoke(name, by) : client.forceRelease(name, by));
  const done = flags.ask === true ? 'asked the holder to release' : 'released';
  if (flags.json === true) printJson({ name, ...released });
  else if (released.count > 0) print(`${done} ${JSON.stringify(name)}, token ${released.tokens.join(', ')}`);
  else
    printError(`nobody holds ${JSON.stringify(name)}${flags.token === undefined ? '' : ` with token ${flags.token}`}`);
  return released.count > 0 ? 0 : exitCodes.nothingDone;
}

/** Closes the session of another process. Returns the exit code. */
export async function closeSession(session: number, flags: OperatorFlags): Promise<number> {
  const by = operatorOf(flags);
  await using client = await connectWith(flags);
  const isClosed = await client.closeSession(session, by);
  if (flags.json === true) printJson({ session, closed: isClosed });
  else if (isClosed) print(`session ${session} is closed`);
  else printError(`there is no session ${session}`);
  if (isClosed && flags.json !== true) printError(furtherSessions);
  return isClosed ? 0 : exitCodes.nothingDone;
}

const furtherSessions =
  'its process may have other sessions, and those keep their locks. ' +
  'In "holdfast locks --json", the holders of its later sessions name the first one as "firstSession"';

const operatorOf = ({ actor = defaultActor(), reason = '' }: OperatorFlags): OperatorOptions => ({ actor, reason });

/** The default actor: user and host name. */
function defaultActor(): string {
  return `${userName()}@${hostname()}`.slice(0, 128);
}

/** In a container the user may have no name. */
function userName(): string {
  try {
    return userInfo().username;
  } catch {
    return `uid ${process.getuid?.() ?? 'unknown'}`;
  }
}
