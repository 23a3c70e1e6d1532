import { expect, it } from 'vitest';
import type { AdminRequest } from '../../src/gateway/index.ts';
import { Forwarder, type ForwardHandlers } from '../../src/node/forwarding/forwarder.ts';
import type { ProcessAddress } from '../../src/node/peers/peer-addresses.ts';
import { type PresenceMessage, presencePacket } from '../../src/node/presence/messages.ts';
import type { CommandBatch } from '../../src/node/requests/pending-request.ts';
import { IncomingSnapshot } from '../../src/node/snapshots/receiver.ts';
import { SnapshotSender } from '../../src/node/snapshots/sender.ts';
import { systemClock } from '../../src/platform/index.ts';
import { decodeValue, encodeValue } from '../../src/transport/codec/msgpack.ts';
import type { Packet, PeerTransport, Value } from '../../src/transport/index.ts';
import { chainOf, LevelDbStore, type Opened } from '../../storage/index.ts';
import { idleHandlers } from '../node/forwarding/forward-handlers.ts';
import { DirectoriesCopy, levelOf, wireSamples } from './golden.ts';
import { lastRelease } from './last-release.ts';
import { settled } from './stored-state.ts';

const bodiesOf = (kind: string): readonly Value[] =>
  wireSamples(lastRelease)
    .filter((sample) => sample.kind === kind)
    .map(({ value }) => value as Value);

/** Keeps what is sent, as the other side reads it. */
class Sent implements PeerTransport {
  readonly bodies: Value[] = [];
  readonly #hear: (body: Value) => void;

  constructor(hear: (body: Value) => void = () => undefined) {
    this.#hear = hear;
  }

  setPeers(): void {}

  ask(): void {}
  disconnect(): void {}

  send(_to: string, packets: readonly Packet[]): void {
    for (const packet of packets) {
      if (packet.kind === 'raft') throw new Error('a message of Raft is none of these');
      const read = decodeValue(encodeValue(packet.body));
      if (!read.ok) throw new Error(read.bad);
      this.bodies.push(read.value);
      this.#hear(packet.body);
    }
  }
}

it('reads the forwarded requests of the last release, and forwards and replies in the same format', () => {
  const batches: CommandBatch[] = [];
  const adminRequests: AdminRequest[] = [];
  const addresses: ProcessAddress[] = [];
  const overdueIndexes: number[] = [];
  const presence: PresenceMessage[] = [];
  const refuse = (_from: string, reason: string): void => {
    throw new Error(reason);
  };
  const handlers: ForwardHandlers = {
    ...idleHandlers,
    proposals: {
      take: (batch, receipt) => {
        batches.push(batch);
        receipt('try-there');
        receipt('slow-down');
        receipt('no-space');
        receipt('accepted');
      },
    },
    deadlines: { beat: (beats, acknowledge) => acknowledge(beats) },
    revocations: { of: (session) => (session === 300 ? 9 : undefined) },
    address: (address) => addresses.push(address),
    overdue: (index) => overdueIndexes.push(index),
    presence: (_from, message) => presence.push(message),
    administer: (request, done) => {
      adminRequests.push(request);
      if (request.kind === 'resize' && request.call !== undefined) {
        return done({
          ok: false,
          failure: { code: 'CONNECTION', text: 'the change was interrupted', kind: 'partly-done' },
        });
      }
      const isUnknown = request.kind === 'replace' && request.nodeId !== 'c';
      done(isUnknown ? { ok: false, failure: { code: 'INVALID_ARGUMENT', text: 'no such node' } } : { ok: true });
    },
    malformed: refuse,
  };
  const answered = new Sent();
  const leader = new Forwarder(answered, systemClock, handlers);
  for (const body of bodiesOf('forward')) leader.receive('a/1', body);
  leader.sendReceipts();

  const asked = new Sent();
  const follower = new Forwarder(asked, systemClock, handlers);
  for (const { commands, carried } of batches) {
    follower.sendCommands(
      'b/2',
      commands.map((command) => ({ command, carries: carried?.get(command), number: 0, due: 0, attempts: 0 })),
    );
  }
  follower.sendBeats('b/2', [
    { session: 1, counter: 7 },
    { session: 300, counter: 70_000 },
  ]);
  for (const request of adminRequests) follower.sendAdmin('b/2', request, () => undefined);
  for (const address of addresses) follower.sendAddress('b/2', address);
  for (const index of overdueIndexes) follower.sendOverdue('b/2', index);
  for (const body of bodiesOf('forward-reply')) follower.receive('b/2', body);
  for (const packet of presence.map(presencePacket)) {
    (packet.kind === 'forward' && packet.isReply ? answered : asked).send('b/2', [packet]);
  }
  expect(answered.bodies).toEqual(bodiesOf('forward-reply'));
  expect(asked.bodies).toEqual(bodiesOf('forward'));
});

/** What a leader sends of its newest checkpoint to a peer that acknowledges each chunk at once. */
function sentFrom(store: LevelDbStore, level: number): Promise<readonly Value[]> {
  return new Promise((resolve, reject) => {
    const sent = new Sent((body) => {
      const [kind, id, number]: readonly unknown[] = Array.isArray(body) ? body : [];
      if (kind === 'start') setImmediate(() => sender.receive('b/2', ['got', id, 0]));
      if (kind === 'chunk') setImmediate(() => sender.receive('b/2', ['got', id, number]));
      if (kind === 'end') setImmediate(() => sender.receive('b/2', ['done', id]));
    });
    const sender = new SnapshotSender({
      store,
      transport: sent,
      clock: systemClock,
      chunkBytes: 4 * 1024,
      timeoutMs: 60_000,
      level: () => level,
      ended: (_to, failure) =>
        failure === undefined ? resolve(sent.bodies) : reject(new Error('the transfer failed')),
      unreadable: (_to, error) => reject(error),
    });
    sender.start('b/2', 3);
  });
}

it('sends a snapshot in the format of the last release, and receives one that it sent', async () => {
  const level = levelOf[lastRelease];
  using copy = new DirectoriesCopy({ release: lastRelease, name: 'one-node-stopped' });
  const member = new LevelDbStore({ dataDir: copy.of('a'), nodeId: 'a', chainOf, levelMax: level });
  await settled<Opened>((done) => member.open(() => undefined, done));
  const joining = new LevelDbStore({ dataDir: copy.of('b'), nodeId: 'b', chainOf, levelMax: level });
  await settled<Opened>((done) => joining.open(() => undefined, done));
  const configuration = { voters: [], outgoing: [], learners: [] };
  await settled((done) => joining.form({ clusterId: 'c'.repeat(32), configuration }, done));
  const replies = bodiesOf('snapshot-reply').filter((body) => !(Array.isArray(body) && body[0] === 'failed'));

  expect(await sentFrom(member, level)).toEqual(bodiesOf('snapshot'));

  const answers = new Sent();
  await new Promise<void>((resolve, reject) => {
    const intake = new IncomingSnapshot({
      store: joining,
      transport: answers,
      term: () => 1,
      received: () => resolve(),
      refusedOne: (_from, reason) => reject(new Error(reason)),
    });
    for (const body of bodiesOf('snapshot')) intake.receive('a/1', body as readonly unknown[]);
  });
  expect(answers.bodies).toEqual(replies);
  for (const store of [member, joining]) await settled((done) => store.close(done));
});
