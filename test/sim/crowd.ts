import type { Dial } from '../../src/client/index.ts';
import {
  type ClusterView,
  isCrowded,
  messagesOf,
  parseClientMessage,
  parseServerMessage,
} from '../../src/protocol/index.ts';
import { RandomStream } from '../../src/testing/index.ts';

/** In a crowded run, each client weighs as much as this many real connections. */
export const connectionsPerCrowdedClient = 60;

/** With this value for `LoadLimits`, a single client makes a node crowded. A real connection counts for 10 ms. */
export const crowdedSpreadMsPerClient: number = 10 * connectionsPerCrowdedClient;

/** Whether the nodes of this seed treat their few clients like thousands. */
export const isCrowdedSeed = (seed: number): boolean => new RandomStream(seed, 'crowd').chance(0.4);

export type StreamEvent =
  | 'shed requests'
  | 'views with other messages'
  | 'streams that a crowded node ends'
  | 'clients sent away gradually'
  | 'clients that wait at a stopping node'
  | 'heartbeats that a new leader acknowledges';

/** Counts what happens on the streams of a client when nodes have many clients. */
export function countingStreamEvents(dial: Dial, count: (event: StreamEvent) => void): Dial {
  return (options) => {
    let view: ClusterView | undefined;
    /** The last heartbeat, and the leader that the client knew then. */
    let sent: { readonly counter: number; readonly leader: string | undefined } | undefined;
    let announcedAt: number | undefined;
    const receive: typeof options.handlers.receive = (frame) => {
      const messages = (messagesOf(frame) ?? []).map(parseServerMessage);
      for (const message of messages) {
        if (message.kind === 'later' && message.retryAfterMs !== undefined) count('shed requests');
        if (message.kind === 'cluster' && isCrowded(view) && messages.length > 1) count('views with other messages');
        if (message.kind === 'cluster') view = message.view;
        if (view?.role === 'stopped') announcedAt ??= options.clock.now();
        if (message.kind === 'beat' && message.counter === sent?.counter && sent.leader === undefined) {
          count('heartbeats that a new leader acknowledges');
        }
      }
      options.handlers.receive(frame);
    };
    const closed: typeof options.handlers.closed = (reason) => {
      const isGradual = view?.role === 'stopped';
      const isEnded = isGradual || (isCrowded(view) && reason.text.includes('ended the stream'));
      if (isEnded) count('streams that a crowded node ends');
      if (isGradual) count('clients sent away gradually');
      options.handlers.closed(reason);
    };
    const channel = dial({ ...options, handlers: { ...options.handlers, receive, closed } });
    const send: typeof channel.send = (frame) => {
      const beat = (messagesOf(frame) ?? []).map(parseClientMessage).find((message) => message.kind === 'beat');
      if (beat?.kind === 'beat') sent = { counter: beat.counter, leader: view?.leader };
      return channel.send(frame);
    };
    const close = (): void => {
      const hasWaited = announcedAt !== undefined && options.clock.now() - announcedAt >= 1;
      if (hasWaited) count('clients that wait at a stopping node');
      announcedAt = undefined;
      channel.close();
    };
    return { ...channel, send, close };
  };
}
