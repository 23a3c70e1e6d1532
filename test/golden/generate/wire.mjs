// Samples of every message between nodes and with clients: bytes in hex, and the value that they mean.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { settled } from './log.mjs';
import { release, target } from './release.mjs';
import { answers, clientMessages, configurations, forwarded, greetings, raftMessages, refusals, serverMessages } from './values.mjs';

const { code, further, level } = release;
const { encodeMessage, encodeValue, encodeFrames, encodeConfiguration, clientTuple, serverTuple } = code;
const { SnapshotSender, IncomingSnapshot, LevelStore, chainOf, systemClock } = code;

const hexOf = (bytes) => Buffer.from(bytes).toString('hex');

const lines = [];
const keep = (kind, value, bytes) => lines.push(JSON.stringify({ kind, value: plain(value), hex: hexOf(bytes) }));
/** JSON has neither bytes nor undefined. */
const plain = (value) => {
  if (value === undefined) return { $: 'undefined' };
  if (value instanceof Uint8Array) return { $: 'bytes', hex: hexOf(value) };
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, plain(field)]));
};

for (const hello of greetings.peer) keep('peer-hello', hello, code.encodePeerHello(hello));
for (const hello of greetings.client) keep('client-hello', hello, code.encodeClientHello(hello));
for (const hello of greetings.server) keep('server-hello', hello, code.encodeServerHello(hello));
for (const refused of refusals) keep('refusal', refused, code.encodeRefusal(refused));
for (const message of [...raftMessages, ...further.raftMessages]) keep('raft', message, encodeMessage(message));
for (const value of configurations) keep('configuration', value, encodeConfiguration(value));
for (const message of [...clientMessages, ...further.clientMessages]) keep('client', message, encodeValue(clientTuple(message)));
for (const message of [...serverMessages, ...answers, ...further.serverMessages]) keep('server', message, encodeValue(serverTuple(message)));
for (const { kind, value, bytes } of release.bulkFrames()) keep(kind, value, bytes);
for (const claims of further.claims ?? []) keep('claims', claims, Buffer.from(code.claimsText(claims)));

const frameOf = (packets) => encodeFrames(packets, 4 * 1024 * 1024).frames[0].bytes;
const sent = (kind) => ({ send: (_to, packets) => packets.forEach((packet) => keep(`${kind}${packet.isReply ? '-reply' : ''}`, packet.body, frameOf([packet]))) });

// What nodes forward: the real two halves talk to each other.
const nothing = () => undefined;
const handlers = {
  commands: (_commands, receipt) => ['accepted', 'try-there', 'slow-down', ...(further.receipts ?? [])].forEach(receipt),
  beats: (beats, acknowledge) => acknowledge(beats),
  replace: (nodeId, done) => done(nodeId === 'c' ? { ok: true } : { ok: false, failure: { code: 'INVALID_ARGUMENT', text: 'no such node' } }),
  administer: ({ kind, call }, done) => done(kind === 'resize' && call !== undefined ? { ok: false, failure: further.changeFailure } : { ok: true }),
  address: nothing,
  overdue: nothing,
  receipt: nothing,
  beatsAcknowledged: nothing,
  malformed: (_from, reason) => {
    throw new Error(reason);
  },
};
const outbox = [];
const asking = release.forwarder({ send: (_to, packets) => outbox.push(...packets) }, handlers);
asking.sendCommands('b/2', [...forwarded, ...further.forwarded].map((command) => ({ command })));
if (further.carrying !== undefined) asking.sendCommands('b/2', further.carrying);
asking.sendBeats('b/2', [{ session: 1, counter: 7 }, { session: 300, counter: 70_000 }]);
asking.sendReplace('b/2', 'c', nothing);
asking.sendReplace('b/2', 'x', nothing);
for (const request of further.adminRequests) asking.sendAdmin('b/2', request, nothing);
if (further.address !== undefined) asking.sendAddress('b/2', further.address);
if (further.overdueIndex !== undefined) asking.sendOverdue('b/2', further.overdueIndex);
for (const packet of outbox) keep('forward', packet.body, frameOf([packet]));
const leading = release.forwarder(sent('forward'), handlers);
for (const { body } of outbox) leading.receive('a/1', body);
leading.sendReceipts();
for (const message of further.presence ?? []) sent('forward').send('b/2', [code.presencePacket(message)]);

// A snapshot of the directory that was kept, taken in by a node that just joins.
const folder = mkdtempSync(join(tmpdir(), 'golden-wire-'));
execFileSync('tar', ['-xzf', join(target, 'one-node-stopped.tar.gz'), '-C', folder]);
const from = new LevelStore({ dataDir: join(folder, 'a'), nodeId: 'a', chainOf, levelMax: level });
await settled((done) => from.open(nothing, done));
const to = new LevelStore({ dataDir: join(folder, 'b'), nodeId: 'b', chainOf, levelMax: level });
const { identity } = await settled((done) => to.open(nothing, done));
await settled((done) => to.form({ clusterId: 'c'.repeat(32), configuration: { voters: [], outgoing: [], learners: [] } }, done));
await new Promise((resolve) => {
  const reply = sent('snapshot');
  const intake = new IncomingSnapshot({
    store: to,
    term: () => 1,
    refusedOne: (_from, reason) => console.log(`refused, as it should be: ${reason}`),
    received: nothing,
    transport: { send: (at, packets) => (reply.send(at, packets), packets.forEach(({ body }) => sender.receive('b/2', body))) },
  });
  const there = sent('snapshot');
  const sender = new SnapshotSender({
    store: from,
    clock: systemClock,
    chunkBytes: 4 * 1024,
    // Release 0.1.0 has the first name for this time.
    patienceMs: 60_000,
    timeoutMs: 60_000,
    level: () => level,
    unreadable: nothing,
    ended: () => {
      intake.receive('a/1', ['chunk', 9, 1, new Uint8Array(1)]);
      intake.close();
      resolve();
    },
    transport: { send: (at, packets) => (there.send(at, packets), packets.forEach(({ body }) => setImmediate(() => intake.receive('a/1', body)))) },
  });
  sender.start('b/2', 3);
});
for (const store of [from, to]) await settled((done) => store.close(done));
rmSync(folder, { recursive: true });

writeFileSync(join(target, 'wire.jsonl'), `${lines.join('\n')}\n`);
console.log(`${lines.length} samples; the joining node was ${identity.nodeId}`);
process.exit(0);
