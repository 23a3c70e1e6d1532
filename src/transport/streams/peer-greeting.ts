import { memberId } from '../../../raft/index.ts';
import type { LevelRange } from '../../commands/index.ts';
import { decodePeerHello } from '../codec/handshake.ts';
import type { Ends } from '../codec/sender-check.ts';
import type { Hello, Refused } from '../transport.ts';
import type { PeerStreamEvents } from './peer-stream.ts';
import type { StreamContext } from './stream-context.ts';

export type PeerGreeting =
  | { readonly kind: 'accepted'; readonly hello: Hello; readonly own: Hello; readonly ends: Ends }
  /** `hello` is undefined if it was not read, because the peer speaks another version of the protocol. */
  | { readonly kind: 'refused'; readonly hello: Hello | undefined; readonly refused: Refused }
  | { readonly kind: 'bad'; readonly bad: string };

/** Decides whether to accept a peer that has connected to this node, by the first message of its stream. */
export function greetPeer(
  bytes: Uint8Array,
  levels: LevelRange | undefined,
  { handlers }: StreamContext,
  { distrust }: Pick<PeerStreamEvents, 'distrust'>,
): PeerGreeting {
  const greeting = decodePeerHello(bytes);
  if (greeting.kind === 'bad') return greeting;
  if (greeting.kind === 'refused') {
    if (!greeting.byUs) return { kind: 'bad', bad: 'a refusal where an introduction was expected' };
    return { kind: 'refused', hello: undefined, refused: greeting.refused };
  }
  const hello = { ...greeting.hello, levels };
  const refused = distrust(hello) ?? handlers.judge(hello, false);
  if (refused !== undefined) return { kind: 'refused', hello, refused };
  const own = handlers.hello();
  const ends = { peer: memberId(hello.nodeId, hello.incarnation), self: memberId(own.nodeId, own.incarnation) };
  return { kind: 'accepted', hello, own, ends };
}
