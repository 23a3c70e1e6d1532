/**
 * Finds a peer whose name does not lead to it, because DNS caches still have its former address or none.
 *
 * The address from which the peer has connected is only a guess. Behind NAT or a proxy it can lead to this node, another
 * member or another cluster, where an introduction would be logged as an error or replace a working link. So the process
 * there is first asked whether it is the one that has connected, which has no effect on any other.
 */

import { Metadata, type Server, type ServiceError, status } from '@grpc/grpc-js';
import type { Address } from '../../platform/index.ts';
import { askForProcess, isAskedFor } from '../codec/headers.ts';
import type { Probe } from '../dial/probe.ts';
import { type ReachedAddress, type ReachOptions, reach } from '../dial/reach.ts';
import { cancelSoon, dial, type IncomingCall, identifyService, openIdentifyStream } from '../streams/grpc.ts';
import type { StreamContext } from '../streams/stream-context.ts';
import type { Hello } from '../transport.ts';

/** The IP address from which an accepted process has opened its control stream. */
export interface Origin {
  readonly host: string;
  readonly hello: Hello;
}

export type SearchOutcome =
  | { readonly kind: 'found'; readonly target: ReachedAddress }
  /** Another process answers there, or a server that does not know the question. */
  | { readonly kind: 'other' }
  | { readonly kind: 'unanswered' };

/**
 * Looks for the process at its origin, with the port of `advertised`. Its certificate is checked against the host of
 * `advertised`. Calls `done` once, asynchronously, and logs nothing.
 */
export function searchAt(
  origin: Origin,
  advertised: Address,
  options: ReachOptions,
  context: StreamContext,
  done: (outcome: SearchOutcome) => void,
): Probe {
  let current = reach(advertised, { ...options, ip: origin.host }, (outcome) => {
    if (outcome.kind === 'reached') current = ask(outcome, origin.hello, options.handshakeMs, context, done);
    else done({ kind: outcome.kind === 'distrusted' ? 'other' : 'unanswered' });
  });
  return { cancel: () => current.cancel() };
}

/** Answers the question of `searchAt`: an empty message means yes. It reveals nothing, so anyone may ask. */
export function answerSearches(server: Server, { handlers }: StreamContext): void {
  server.addService(identifyService, {
    identify: (call: IncomingCall) => {
      call.on('error', () => {});
      if (isAskedFor(call.metadata, handlers.hello())) call.write(Buffer.alloc(0));
      call.end();
    },
  });
}

function ask(
  target: ReachedAddress,
  process: Hello,
  limitMs: number,
  { clock, limits, timing }: StreamContext,
  done: (outcome: SearchOutcome) => void,
): Probe {
  const headers = new Metadata();
  askForProcess(headers, process);
  const client = dial(target, limits, { redialMsMax: timing.redialMsMax }, clock);
  const call = openIdentifyStream(client, headers);
  let isOver = false;
  const cancel = (): void => {
    isOver = true;
    limit.cancel();
    cancelSoon(call, clock);
    client.close();
  };
  const finish = (outcome: SearchOutcome): void => {
    if (isOver) return;
    cancel();
    done(outcome);
  };
  const limit = clock.after(limitMs, () => finish({ kind: 'unanswered' }));
  call.on('data', () => finish({ kind: 'found', target }));
  call.on('error', ({ code }: ServiceError) =>
    finish({ kind: code === status.UNIMPLEMENTED ? 'other' : 'unanswered' }),
  );
  // After a failure, `error` has come first.
  call.on('end', () => finish({ kind: 'other' }));
  return { cancel };
}
