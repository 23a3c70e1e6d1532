import { type HttpCaller, hasLeft, isClosed, silenceMs, whenDisconnected } from './disconnect.ts';
import { outputOf } from './output.ts';
import { limitStall } from './stalled-client.ts';

/** Call `noteSettled` when the handler has settled, and `end` before its lock ends. */
export type ClientWatch = Readonly<Record<'noteSettled' | 'end', () => void>>;

/** Watches for a client that stops reading, or that leaves. Then `pipe` only pauses its source, and ignores its errors. */
export function watchClient(caller: HttpCaller, warn: (text: string) => void): ClientWatch {
  const { piped } = outputOf(caller);
  const stall = limitStall(caller, warn);
  let pause: NodeJS.Timeout | undefined;
  const warnOfPause = (): void => {
    if (!piped.values().some(({ readable, readableFlowing }) => readable && readableFlowing !== true)) return;
    clearInterval(pause);
    warn('the client has left, and a handler that awaits its piped stream keeps the lock: use pipeline, not pipe');
  };
  const forgetClient = whenDisconnected(caller, () => {
    if (hasLeft(caller)) pause ??= setInterval(warnOfPause, silenceMs).unref();
  });
  const noteSettled = (): void => {
    forgetClient();
    clearInterval(pause);
  };
  const end = (): void => {
    noteSettled();
    clearInterval(stall);
    // The abort of the signal can fail a source.
    for (const source of piped)
      if (isClosed(caller) && source.listenerCount('error') === 0) source.on('error', () => {});
  };
  return { noteSettled, end };
}
