import { expect, it } from 'vitest';
import type { Command } from '../../src/commands/index.ts';
import { Forwarder, type ForwardHandlers } from '../../src/node/forwarder.ts';
import { IncomingSnapshot } from '../../src/node/snapshot-receiver.ts';
import { SnapshotSender } from '../../src/node/snapshot-sender.ts';
import { systemClock } from '../../src/platform/index.ts';
import { decodeValue, encodeValue } from '../../src/transport/codec.ts';
import type { Packet, PeerTransport, Value } from '../../src/transport/index.ts';
import { chainOf, LevelStore, type Opened } from '../../storage/index.ts';
import { idleHandlers } from '../node/forward-handlers.ts';
import { DirectoriesCopy, wireSamples } from './golden.ts';
import { settled } from './stored-state.ts';

const bodiesOf = (kind: string): readonly Value[] =>
  wireSamples()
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

it('reads the forwarded requests of the release, and forwards and replies in the same format', () => {
  const heard: { commands: readonly Command[] } = { commands: [] };
  const refuse = (_from: string, reason: string): void => {
    throw new Error(reason);
  };
  const handlers: ForwardHandlers = {
    ...idleHandlers,
    proposals: {
      take: (commands, receipt) => {
        heard.commands = commands;
        receipt('try-there');
        receipt('slow-down');
        receipt('accepted');
      },
    },
    deadlines: { beat: (beats, acknowledge) => acknowledge(beats) },
    address: () => refuse('a/1', 'the release forwards no address'),
    administer: () => refuse('a/1', 'the release has no such requests'),
    replace: (nodeId, done) =>
      done(nodeId === 'c' ? { ok: true } : { ok: false, failure: { code: 'INVALID_ARGUMENT', text: 'no such node' } }),
    malformed: refuse,
  };
  const answered = new Sent();
  const leader = new Forwarder(answered, systemClock, handlers);
  for (const body of bodiesOf('forward')) leader.receive('a/1', body);
  leader.sendReceipts();
  expect(answered.bodies).toEqual(bodiesOf('forward-reply'));

  const asked = new Sent();
  const follower = new Forwarder(asked, systemClock, handlers);
  follower.sendCommands(
    'b/2',
    heard.commands.map((command) => ({ command, due: 0, attempts: 0 })),
  );
  follower.sendBeats('b/2', [
    { session: 1, counter: 7 },
    { session: 300, counter: 70_000 },
  ]);
  for (const nodeId of ['c', 'x']) follower.sendReplace('b/2', nodeId, () => undefined);
  for (const body of bodiesOf('forward-reply')) follower.receive('b/2', body);
  expect(asked.bodies).toEqual(bodiesOf('forward'));
});

/** What a leader sends of its newest checkpoint to a peer that acknowledges each chunk at once. */
function sentFrom(store: LevelStore): Promise<readonly Value[]> {
  return new Promise((resolve, reject) => {
    const sent = new Sent((body) => {
      const [kind, id, number]: readonly unknown[] = Array.isArray(body) ? body : [];
      if (kind === 'chunk') setImmediate(() => sender.receive('b/2', ['got', id, number]));
      if (kind === 'end') setImmediate(() => sender.receive('b/2', ['done', id]));
    });
    const sender = new SnapshotSender({
      ...{ store, transport: sent, clock: systemClock, chunkBytes: 4 * 1024, timeoutMs: 60_000, level: () => 1 },
      ended: (_to, delivered) => (delivered ? resolve(sent.bodies) : reject(new Error('the transfer failed'))),
      unreadable: (_to, error) => reject(error),
    });
    sender.start('b/2', 3);
  });
}

it('sends a snapshot in the format of the release, and receives one that the release sent', async () => {
  using copy = new DirectoriesCopy('one-node-stopped');
  const member = new LevelStore({ dataDir: copy.of('a'), nodeId: 'a', chainOf });
  await settled<Opened>((done) => member.open(() => undefined, done));
  const joining = new LevelStore({ dataDir: copy.of('b'), nodeId: 'b', chainOf });
  await settled<Opened>((done) => joining.open(() => undefined, done));
  const configuration = { voters: [], outgoing: [], learners: [] };
  await settled((done) => joining.form({ clusterId: 'c'.repeat(32), configuration }, done));
  const replies = bodiesOf('snapshot-reply').filter((body) => !(Array.isArray(body) && body[0] === 'failed'));

  expect(await sentFrom(member)).toEqual(bodiesOf('snapshot'));

  const answers = new Sent();
  await new Promise<void>((resolve, reject) => {
    const intake = new IncomingSnapshot({
      ...{ store: joining, transport: answers, term: () => 1, received: () => resolve() },
      refusedOne: (_from, reason) => reject(new Error(reason)),
    });
    for (const body of bodiesOf('snapshot')) intake.receive('a/1', body as readonly unknown[]);
  });
  expect(answers.bodies).toEqual(replies);
  for (const store of [member, joining]) await settled((done) => store.close(done));
});
