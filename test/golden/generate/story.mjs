// What is done to the cluster: every command, and every kind of row left behind.
import { setTimeout } from 'node:timers/promises';

const hour = 3_600_000;
const secret = (digit) => String(digit).repeat(32);
const by = { actor: 'ann', reason: 'golden' };
const part = (name, mode = 'X', permits = 1, limit = 0) => ({ name, mode, permits, limit });

const acquire = (name, waits = true) => ({ kind: 'acquire', name, mode: 'X', waits });
const all = (parts, more = {}) => ({
  kind: 'acquire-all',
  parts,
  waits: true,
  owner: undefined,
  reenters: false,
  options: undefined,
  ...more,
});

export async function tell(client) {
  const [ann, bob, cy] = [await client.open(hour, 'ann'), await client.open(hour, 'bob'), await client.open(hour, 'cy')];
  await exclusive(ann, bob);
  await shared(ann, bob, cy);
  await owners(ann, bob);
  await bounded(client, cy);
  await handedOver(client, ann, bob);
  await operators(client, ann, bob, cy);
  await registers(ann);
  // Enough entries for a checkpoint of all that, and some behind it.
  for (let count = 0; count < 40; count += 1) {
    const { token } = await cy.ask('granted', acquire('filler', false));
    await cy.ask('released', { kind: 'release', name: 'filler', token });
  }
  await ann.ask('granted', all([part('tail/1'), part('tail/2')]));
}

/** The commands of levels 4 and 5 come first, so that a checkpoint has their rows. */
export async function tellAtLevel5(client) {
  const dee = await client.open(hour, 'dee');
  await abandoned(client, dee);
  await results(dee);
  await tell(client);
}

/** The commands of level 6 come first, for the same reason. The leader logs checkpoints while their time limits run. */
export async function tellAtLevel6(client) {
  const eve = await client.open(hour, 'eve');
  await extensions(eve);
  await leases(eve);
  await disconnects(client, eve);
  await orphaned(client);
  await tellAtLevel5(client);
}

/** The mark of a session passes two waits. Both are granted later, and the session confirms only one of these answers. */
export async function tellAtLevel7(client) {
  const [fay, gus] = [await client.open(hour, 'fay'), await client.open(hour, 'gus')];
  const waits = [];
  for (const name of ['confirmed', 'unconfirmed']) {
    const { token } = await gus.ask('granted', acquire(name));
    waits.push({ name, token, sequence: (await fay.ask('queued', acquire(name))).sequence });
  }
  const { sequence: upTo } = await fay.ask('busy', acquire('confirmed', false));
  await fay.ask('confirmed', { kind: 'confirm', upTo, waiting: waits.map(({ sequence }) => sequence), received: [] });
  for (const { name, token, sequence } of waits) {
    await Promise.all([fay.later(sequence), gus.ask('released', { kind: 'release', name, token })]);
  }
  await fay.ask('confirmed', { kind: 'confirm', upTo, waiting: [], received: [waits[0].sequence] });
  await tellAtLevel6(client);
}

/** Two long names differ only in a leading byte-order mark. The commands come first, so that a checkpoint has their rows. */
export async function tellWithByteOrderMarks(client) {
  const hal = await client.open(hour, 'hal');
  const name = 'long/'.padEnd(80, 'x');
  for (const text of [name, `\ufeff${name}`]) await hal.ask('granted', all([part(text)], { options: { metadata: text } }));
  await tellAtLevel7(client);
}

async function extensions(eve) {
  const extend = (name, { token }, ms) => ({ kind: 'extend', name, token, ms });
  const options = { holdMsMax: 100 * hour, secret: secret(3), sticky: true };
  const kept = await eve.ask('granted', all([part('extended')], { options }));
  await eve.ask('begun', { kind: 'begun', name: 'extended', token: kept.token });
  await eve.ask('extended', extend('extended', kept, 200 * hour));
  await eve.ask('unbounded', extend('unbounded', await eve.ask('granted', acquire('unbounded')), hour));
}

async function leases(eve) {
  const id = 'order/7';
  const take = (name, ttlMs) => ({ kind: 'take-lease', name, id, ttlMs });
  const extend = (name, ttlMs) => ({ kind: 'extend-lease', name, id, ttlMs });
  const release = (name, { token, extensions }) => ({ kind: 'release-lease', name, id, token, extensions });
  await eve.ask('leased', take('lease/kept', 24 * hour));
  await eve.ask('busy', take('lease/kept', hour));
  const outdated = await eve.ask('leased', take('lease/extended', hour));
  await eve.ask('leased', extend('lease/extended', 48 * hour));
  await eve.ask('leased', release('lease/extended', outdated));
  await eve.ask('released', release('lease/released', await eve.ask('leased', take('lease/released', hour))));
  await eve.ask('leased', take('lease/over', 1_000));
  await eve.ask('leased', extend('lease/over', 2_000));
  // It is granted when the extended lease has run out.
  await eve.later((await eve.ask('queued', acquire('lease/over'))).sequence);
}

/** Two waiters lose their connection, and are passed over. One of them returns. */
async function disconnects(client, eve) {
  const name = 'passed-over';
  const marked = async (count) => {
    const marks = async () => (await client.inspect(name)).queue.filter(({ disconnected }) => disconnected === 'passed-over');
    while ((await marks()).length !== count) await setTimeout(50);
  };
  const { token } = await eve.ask('granted', acquire(name));
  const broken = await client.another('b');
  const [away, back] = [await broken.open(hour, 'away'), await broken.open(hour, 'back')];
  for (const waiter of [away, back]) await waiter.ask('queued', acquire(name));
  broken.close();
  await marked(2);
  await eve.ask('released', { kind: 'release', name, token });
  await eve.ask('granted', acquire(name));
  client.send({ kind: 'attach', session: back.id, nonce: back.nonce });
  client.send({ kind: 'beat', session: back.id, counter: 1 });
  await marked(1);
}

/** The holder never confirms the grant, so its time limit begins when its session ends. */
async function orphaned(client) {
  const gone = await client.open(hour, 'gone');
  await gone.ask('granted', all([part('orphaned')], { options: { holdMsMax: 100 * hour, secret: secret(4), sticky: true } }));
  client.send({ kind: 'end', session: gone.id });
  await gone.end;
}

async function abandoned(client, dee) {
  const options = { delayMs: hour };
  const { token } = await dee.ask('granted', all([part('abandoned')], { options }));
  await dee.ask('released', { kind: 'abandon', name: 'abandoned', token });
  const lost = await client.open(hour, 'lost');
  await lost.ask('granted', all([part('abandoned-with-session')], { options }));
  client.send({ kind: 'abandon', session: lost.id });
  await lost.end;
}

/** The time of the second result passes during the rest of the story. */
async function results(dee) {
  for (const [name, keepMs] of [['result/kept', 24 * hour], ['result/over', 100]]) {
    const { token } = await dee.ask('granted', acquire(name));
    await dee.ask('published', { kind: 'publish', name, token, value: '{"rate":1.5}', keepMs });
    await dee.ask('released', { kind: 'release', name, token });
  }
}

async function exclusive(ann, bob) {
  await ann.ask('granted', acquire('held'));
  await bob.ask('queued', acquire('held'));
  await bob.ask('busy', acquire('held', false));
  const { sequence } = await bob.ask('queued', acquire('held'));
  await bob.ask('cancelled', { kind: 'cancel', target: sequence });
  const { token } = await ann.ask('granted', acquire('released'));
  await ann.ask('released', { kind: 'release', name: 'released', token });
}

async function shared(ann, bob, cy) {
  await bob.ask('granted', all([part('upgrading', 'R')]));
  const upgradeable = await ann.ask('granted', all([part('upgrading', 'U')]));
  await ann.ask('queued', { kind: 'upgrade', name: 'upgrading', token: upgradeable.token, waits: true });
  const alone = await ann.ask('granted', all([part('upgraded', 'U')]));
  await ann.ask('granted', { kind: 'upgrade', name: 'upgraded', token: alone.token, waits: true });
  const written = await ann.ask('granted', all([part('downgraded', 'W')]));
  await ann.ask('downgraded', { kind: 'downgrade', name: 'downgraded', token: written.token, to: 'R' });
  await ann.ask('granted', all([part('permits', 'S', 2, 5)]));
  await bob.ask('queued', all([part('permits', 'S', 4, 5)]));
  await cy.ask('limit-changed', { kind: 'limit', name: 'limited', limit: 7 });
  await cy.ask('granted', all([part('left'), part('right', 'R'), part('limited', 'S', 3, 7)]));
  await bob.ask('queued', all([part('left'), part('free')]));
}

async function owners(ann, bob) {
  await ann.ask('granted', all([part('owned/1')], { owner: 'order/1', reenters: true }));
  await ann.ask('granted', all([part('owned/1')], { owner: 'order/1', reenters: true }));
  await bob.ask('granted', all([part('owned/2')], { owner: 'order/2' }));
  await ann.ask('queued', all([part('owned/2')], { owner: 'order/1' }));
  await bob.ask('deadlock', all([part('owned/1')], { owner: 'order/2' }));
}

async function bounded(client, cy) {
  const { token } = await cy.ask('granted', all([part('bounded')], { options: { holdMsMax: 100 * hour } }));
  await cy.ask('begun', { kind: 'begun', name: 'bounded', token });
  await cy.ask('granted', all([part('noted')], { options: { metadata: 'host-3', queueLengthMax: 0, delayMs: hour } }));
  const short = await client.open(1_000, 'short');
  const counted = await short.ask('granted', all([part('overdue')], { options: { holdMsMax: 1_000, delayMs: 100 } }));
  await short.ask('begun', { kind: 'begun', name: 'overdue', token: counted.token });
  const { sequence } = await cy.ask('queued', acquire('overdue'));
  // The hold is overdue, its delay passes, and only then the next one is granted.
  const beats = setInterval(() => client.send({ kind: 'beat', session: short.id, counter: Date.now() }), 200);
  await cy.later(sequence);
  clearInterval(beats);
  await short.end;
}

async function handedOver(client, ann, bob) {
  const leaving = await client.open(hour, 'leaving');
  await leaving.ask('granted', all([part('sticky')], { options: { secret: secret(1), sticky: true } }));
  client.send({ kind: 'end', session: leaving.id });
  await leaving.end;
  await ann.ask('granted', all([part('handed-over')], { options: { secret: secret(2), metadata: 'baton' } }));
  await bob.ask('granted', { kind: 'take-over', name: 'handed-over', secret: secret(2), token: undefined });
}

async function operators(client, ann, bob, cy) {
  await ann.ask('granted', all([part('forced')], { options: { delayMs: hour } }));
  await bob.ask('force-released', { kind: 'force-release', name: 'forced', token: undefined, ...by });
  await ann.ask('granted', acquire('stolen'));
  await bob.ask('granted', { kind: 'steal', name: 'stolen', mode: 'X', ...by });
  await cy.ask('revoke-requested', { kind: 'request-revoke', name: 'held', token: undefined, ...by });
  const ended = await client.open(hour, 'ended');
  await cy.ask('session-closed', { kind: 'end-session', target: ended.id, ...by });
}

async function registers(ann) {
  const { token } = await ann.ask('granted', acquire('guard'));
  await ann.ask('proclaimed', { kind: 'proclaim', name: 'guard', token, metadata: 'leader' });
  const guard = { name: 'guard', token };
  const write = (register, value) => ({ kind: 'write', register, value, expected: undefined });
  await ann.ask('written', { kind: 'guarded', guard, request: write('kept', 'v\n\u{1f512}') });
  await ann.ask('written', { kind: 'guarded', guard, request: write('deleted', 'v') });
  await ann.ask('written', { kind: 'guarded', guard, request: write('deleted', null) });
  await ann.ask('granted', { kind: 'guarded', guard, request: acquire('guarded') });
}
