import { memberId } from '../../raft/index.ts';
import { systemClock } from '../../src/platform/index.ts';
import { GrpcTransport, type Packet, type PeerHandlers } from '../../src/transport/index.ts';

const entryBytes = 256 * 1024;
/** 4 MiB, as much as a leader sends before a follower has acknowledged it. */
const underwayMax = 16;
const heartbeatMs = 50;

const incarnationOf = (nodeId: string): string => nodeId.repeat(32);
const leader = memberId('a', incarnationOf('a'));
const follower = memberId('b', incarnationOf('b'));

export interface Carried {
  readonly bytes: number;
  /** How long each heartbeat took, from the call to its arrival. */
  readonly beatsMs: readonly number[];
  /** How often the link broke. */
  readonly breaks: number;
}

/** Two transports: one sends log entries as a leader does to a follower that is behind, and heartbeats beside them. */
export class Pair {
  readonly #leader = transportOf('a', {
    receive: () => {
      this.#underway -= 1;
      this.#fill();
    },
    linkUp: () => this.#whenUp(),
    linkDown: () => {
      this.#breaks += 1;
      this.#underway = 0;
    },
  });
  readonly #follower = transportOf('b', { receive: (_from, packet) => this.#arrived(packet) });
  readonly #payload = new Uint8Array(entryBytes);
  readonly #sentAt: number[] = [];
  readonly #beatsMs: number[] = [];
  #whenUp = (): void => undefined;
  #isRunning = false;
  #received = 0;
  #underway = 0;
  #index = 0;
  #breaks = 0;

  /** The follower's port. */
  async listen(): Promise<number> {
    return (await this.#follower.listen()).port;
  }

  /** The leader dials `address`; resolves when the link is up. */
  link(address: string): Promise<void> {
    return new Promise((resolve) => {
      this.#whenUp = resolve;
      this.#leader.setPeers([{ nodeId: 'b', address }]);
    });
  }

  async run(ms: number): Promise<Carried> {
    this.#isRunning = true;
    const beat = setInterval(() => this.#beat(), heartbeatMs);
    await new Promise((resolve) => setTimeout(resolve, ms));
    clearInterval(beat);
    this.#isRunning = false;
    return { bytes: this.#received * entryBytes, beatsMs: this.#beatsMs, breaks: this.#breaks };
  }

  async close(): Promise<void> {
    await Promise.all([this.#leader.close(), this.#follower.close()]);
  }

  #beat(): void {
    const round = this.#sentAt.push(performance.now()) - 1;
    const message = { kind: 'heartbeat', from: leader, to: follower, term: 1, commit: 0, round } as const;
    this.#leader.send(follower, [{ kind: 'raft', message }]);
    // Begins the transfer, and goes on with it after a break.
    this.#fill();
  }

  #fill(): void {
    for (; this.#isRunning && this.#underway < underwayMax; this.#underway += 1) {
      const prevIndex = this.#index;
      this.#index += 1;
      const entry = { index: this.#index, term: 1, kind: 'commands', payload: this.#payload, chain: 0 } as const;
      const place = { term: 1, prevIndex, prevTerm: prevIndex === 0 ? 0 : 1, commit: 0, request: this.#index };
      const message = { kind: 'append', from: leader, to: follower, ...place, entries: [entry] } as const;
      this.#leader.send(follower, [{ kind: 'raft', message }]);
    }
  }

  #arrived(packet: Packet): void {
    if (packet.kind !== 'raft') return;
    const { message } = packet;
    if (message.kind === 'heartbeat') this.#beatsMs.push(performance.now() - (this.#sentAt[message.round] ?? 0));
    if (message.kind !== 'append') return;
    this.#received += 1;
    this.#follower.send(leader, [{ kind: 'forward', isReply: true, body: [message.request] }]);
  }
}

function transportOf(nodeId: string, handlers: Partial<PeerHandlers>): GrpcTransport {
  return new GrpcTransport({
    listen: '127.0.0.1:0',
    selfNodeId: nodeId,
    handlers: {
      hello: () => ({
        clusterId: 'c',
        nodeId,
        incarnation: incarnationOf(nodeId),
        run: 1,
        boot: '1',
        configIndex: 0,
        membersHash: '',
        address: '127.0.0.1:1',
        genesis: [],
      }),
      judge: () => undefined,
      receive: () => undefined,
      linkUp: () => undefined,
      linkDown: () => undefined,
      refused: () => undefined,
      ...handlers,
    },
    clock: systemClock,
    insecure: false,
  });
}
