// Logs that take each branch of the lock table which depends on the feature level, below that level and from it on. A leader
// does not let us choose the level, the clock or the commands, so the release's own table gets the entries directly.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { replayed } from './log.mjs';
import { release, target } from './release.mjs';

const { Table, chainOf, commandTuple, defaultTableLimits, encodeBatch } = release.code;
const hour = 3_600_000;

/** A log, and the table that answers its commands. */
class Log {
  entries = [];
  table = new Table(defaultTableLimits);
  clock = Date.UTC(2027, 0, 8);
  #nonces = 0;
  #sequences = new Map();

  /** Appends one entry, and returns what the table emits. */
  append(...commands) {
    this.clock += 1_000;
    const entry = { index: this.entries.length + 1, term: 1, kind: 'commands', payload: encodeBatch(this.clock, commands.map(commandTuple)) };
    this.entries.push({ ...entry, chain: chainOf(this.entries.at(-1)?.chain ?? 0, entry) });
    const events = [];
    for (const command of commands) this.table.apply(entry.index, this.clock, command, (event) => events.push(event));
    return events;
  }

  raise(level) {
    this.append({ kind: 'raise-level', level });
  }

  /** Asks for `count` sessions in one entry, and returns those that were opened. */
  open(count) {
    const nonce = () => (this.#nonces += 1).toString(16).padStart(32, '0');
    const opens = Array.from({ length: count }, () => ({ kind: 'open', nonce: nonce(), ttlMs: hour, home: undefined, label: 'golden' }));
    return this.append(...opens).flatMap(({ kind, session }) => (kind === 'session-opened' ? [session] : []));
  }

  /** With `mark`, the session says that it has the answers up to that request. */
  ask(session, expected, request, mark = 0) {
    const sequence = (this.#sequences.get(session) ?? 0) + 1;
    this.#sequences.set(session, sequence);
    const { answer } = this.append({ ...request, session, sequence, mark }).find(
      (event) => event.kind === 'answered' && event.session === session && event.sequence === sequence,
    );
    if (answer.kind !== expected) throw new Error(`${request.kind} got ${answer.kind}, expected ${expected}`);
    return { ...answer, sequence };
  }
}

const acquire = (name) => ({ kind: 'acquire', name, mode: 'X', waits: true });

/** A leader whose clock is ahead grants a lock, and one with the right time grants the next. */
function clockFallsBack(log, prefix) {
  const [session] = log.open(1);
  log.clock += hour;
  log.ask(session, 'granted', acquire(`${prefix}/ahead`));
  log.clock -= hour;
  log.ask(session, 'granted', acquire(`${prefix}/in-time`));
}

/** The session of a sticky hold ends before it has reported the start of the time limit. */
function orphan(log, prefix) {
  const [session] = log.open(1);
  const parts = [{ name: `${prefix}/orphan`, mode: 'X', permits: 1, limit: 0 }];
  const options = { holdMsMax: 100 * hour, secret: '1'.repeat(32), sticky: true };
  log.ask(session, 'granted', { kind: 'acquire-all', parts, waits: true, owner: undefined, reenters: false, options });
  log.append({ kind: 'close', session });
}

/** The mark of a session passes two waits. One is cancelled, and the other is granted and released. Then the session confirms both. */
function passedWaits(log, prefix) {
  const [holder, waiter] = log.open(2);
  const name = `${prefix}/granted`;
  const held = log.ask(holder, 'granted', acquire(name));
  log.ask(holder, 'granted', acquire(`${prefix}/cancelled`));
  const granted = log.ask(waiter, 'queued', acquire(name));
  const cancelled = log.ask(waiter, 'queued', acquire(`${prefix}/cancelled`));
  const mark = cancelled.sequence;
  log.ask(waiter, 'cancelled', { kind: 'cancel', target: cancelled.sequence }, mark);
  const { token } = log.ask(holder, 'granted', acquire(`${prefix}/latest`));
  log.ask(holder, 'released', { kind: 'release', name, token: held.token });
  const { sequence: upTo } = log.ask(waiter, 'released', { kind: 'release', name, token: token + 1 }, mark);
  const confirm = { kind: 'confirm', upTo, waiting: [], received: [granted.sequence, cancelled.sequence] };
  log.ask(waiter, log.table.level < 7 ? 'mismatch' : 'confirmed', confirm, mark);
}

/** Tells all that at each of the levels. A raise to a level that the table has passed changes nothing. */
function through(levels) {
  const log = new Log();
  for (const level of levels) {
    if (level > 1) log.raise(level);
    for (const tell of [clockFallsBack, orphan, passedWaits]) tell(log, `level-${level}`);
    if (level > 2) log.raise(level - 1);
  }
  return log;
}

function manySessions() {
  const log = new Log();
  log.raise(4);
  const below = log.open(10_001).length;
  log.raise(5);
  const above = log.open(1).length;
  if (below !== 10_000 || above !== 1) throw new Error(`${below} sessions at level 4, and ${above} more at level 5`);
  return log;
}

const logs = {
  'each-level': through([1, 2, 3, 4, 5, 6, 7]),
  'from-1-to-7': through([1, 7]),
  'from-5-to-7': through([5, 7]),
  'many-sessions': manySessions(),
};
mkdirSync(join(target, 'levels'), { recursive: true });
for (const [name, { entries }] of Object.entries(logs)) {
  writeFileSync(join(target, 'levels', `${name}.jsonl.gz`), gzipSync(`${replayed(entries).join('\n')}\n`));
  console.log(`${name}: ${entries.length} entries`);
}
