import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { temporaryDirectory } from '../support/directory.ts';
import { Subprocess } from '../support/subprocess.ts';
import { isAlive, until } from '../support/waiting.ts';
import { needsPosix } from '../systems.ts';

const program = fileURLToPath(new URL('programs/sharing.mjs', import.meta.url));
const library = new URL('../../dist/src/index.js', import.meta.url).href;

/** SHARED_WORKERS=8 SHARED_KILLS=20 tests longer. The results are printed. */
const { SHARED_WORKERS = '3', SHARED_KILLS = '2' } = process.env;

interface Event {
  readonly kind: string;
  readonly pid: number;
  readonly token: number;
  readonly at: number;
}

const eventsIn = (folder: string): readonly Event[] =>
  readFileSync(join(folder, 'events'), 'utf8')
    .split('\n')
    .slice(0, -1)
    .map((line) => {
      const [kind = '', pid, token, at] = line.split(' ');
      return { kind, pid: Number(pid), token: Number(token), at: Number(at) };
    });

/** Tokens whose holder had the lock at a time when the holder of a higher token had it already. */
function violations(events: readonly Event[]): readonly number[] {
  const first = new Map(events.flatMap(({ kind, token, at }) => (kind === 'enter' ? [[token, at] as const] : [])));
  const last = new Map(events.flatMap(({ kind, token, at }) => (kind === 'leave' ? [[token, at] as const] : [])));
  const tokens = [...first.keys()].sort((a, b) => a - b);
  return tokens.filter((token, index) => {
    const next = first.get(tokens[index + 1] ?? 0) ?? Number.POSITIVE_INFINITY;
    return (last.get(token) ?? first.get(token) ?? 0) > next;
  });
}

it('workers share a node: whenever its host is killed another one takes over, and no lock has two holders', async () => {
  needsPosix('SIGSTOP');
  const folder = temporaryDirectory({ removedBy: onTestFinished }).path;
  writeFileSync(join(folder, 'events'), '');
  const primary = new Subprocess([program, library, folder, SHARED_WORKERS], { stdio: 'inherit' });
  const killed: number[] = [];
  const outages: number[] = [];
  const host = (): number | undefined => eventsIn(folder).findLast(({ kind }) => kind === 'host')?.pid;
  /** The grants to processes other than `pid` after `at`: `served` of a free lock, `enter` of the contended one. */
  const grantsAfter = (kind: 'served' | 'enter', at: number, pid: number): readonly Event[] =>
    eventsIn(folder).filter((each) => each.kind === kind && each.at > at && each.pid !== pid);
  const clock = (): number => Number(process.hrtime.bigint() / 1_000n) / 1_000;
  try {
    await until('all workers', () => {
      const pids = eventsIn(folder).flatMap(({ kind, pid }) => (kind === 'served' ? [pid] : []));
      return new Set(pids).size === Number(SHARED_WORKERS);
    });
    for (let kills = 0; kills < Number(SHARED_KILLS); kills += 1) {
      const pid = host() ?? 0;
      const at = clock();
      process.kill(pid, 'SIGKILL');
      killed.push(pid);
      await until('another host', () => host() !== pid);
      // The connections end with the process, a moment after the signal.
      await until('the end of the host', () => !isAlive(pid));
      const ended = clock();
      const { at: servedAt } = await until('a grant', () => grantsAfter('served', ended, pid)[0]);
      outages.push(servedAt - at);
      await until('contention', () => grantsAfter('enter', servedAt, pid).length > 20);
    }
    const stopped = host() ?? 0;
    process.kill(stopped, 'SIGSTOP');
    const stoppedAt = clock();
    // Longer than the others wait for a silent host, and than its session lives.
    await until('the end of the pause', () => clock() - stoppedAt > 1_500);
    const hostWhileStopped = host();
    const servedWhileStopped = eventsIn(folder).filter(({ kind, at }) => kind === 'served' && at > stoppedAt + 100);
    process.kill(stopped, 'SIGCONT');
    const resumedAt = clock();
    await until('grants after the pause', () => grantsAfter('enter', resumedAt, stopped).length > 20);

    expect(hostWhileStopped).toBe(stopped);
    expect(servedWhileStopped).toEqual([]);
    const events = eventsIn(folder);
    expect(violations(events)).toEqual([]);
    const { run } = JSON.parse(readFileSync(join(folder, 'data/identity.json'), 'utf8'));
    expect(run).toBe(killed.length + 1);
    if (process.env['SHARED_KILLS'] !== undefined) console.log(summaryOf(events, outages));
  } finally {
    // Workers end with their primary process, except for a stopped one.
    primary.signal('SIGKILL');
    const workers = [...new Set(eventsIn(folder).map(({ pid }) => pid))].filter((pid) => !killed.includes(pid));
    for (const pid of workers) killAnyway(pid);
    await until('the end of the workers', () => !workers.some(isAlive));
  }
});

const killAnyway = (pid: number): void => {
  try {
    process.kill(pid, 'SIGKILL');
  } catch {
    // It has ended.
  }
};

function summaryOf(events: readonly Event[], outages: readonly number[]): string {
  const entered = events.filter(({ kind }) => kind === 'enter').map(({ at }) => at);
  const gaps = entered.map((at, index) => at - (entered[index - 1] ?? at));
  const sorted = [...outages].sort((a, b) => a - b).map(Math.round);
  return `until served again (ms): ${sorted.join(' ')}; ${entered.length} grants of the contended lock, longest time between two: ${Math.round(Math.max(...gaps))} ms`;
}
