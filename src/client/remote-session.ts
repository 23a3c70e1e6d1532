import type { HoldName, Sequence, SessionId, SessionRequest } from '../commands/index.ts';
import type { SessionListener } from '../gateway/index.ts';

/** A session of this client. It can be attached to different nodes over time. */
export class RemoteSession {
  readonly id: SessionId;
  readonly nonce: string;
  readonly listener: SessionListener;
  /** Requests without a final answer, in the order in which they were made. */
  readonly open: Map<Sequence, SessionRequest> = new Map();
  /** By token: holds whose handles listen for `contended`. */
  readonly watched: Map<number, HoldName> = new Map();
  /** Whether the session is attached to the node that serves this client. */
  isAttached: boolean = false;
  /** The kind of message that closes the session, once that was requested. */
  closesWith: 'end' | 'abandon' | undefined = undefined;

  constructor(id: SessionId, opening: { readonly nonce: string; readonly listener: SessionListener }) {
    this.id = id;
    this.nonce = opening.nonce;
    this.listener = opening.listener;
  }
}
