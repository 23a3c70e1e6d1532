import { describe, expect, it } from 'vitest';
import { answers } from '../../../src/commands/index.ts';
import { ScriptedProcess } from './scripted-process.ts';

const written = { kind: 'written', version: 1 } as const;

function release(p: ScriptedProcess): string[] {
  const outcomes: string[] = [];
  p.hold.release(({ kind }) => outcomes.push(kind));
  return outcomes;
}

describe('a release behind one write of its hold', () => {
  it('travels with it, and is never submitted if its answer follows', () => {
    const p = new ScriptedProcess();
    p.write('r');
    const outcomes = release(p);
    const writes = p.take();
    expect(p.gateway.carried).toMatchObject([{ release: { kind: 'release' }, write: writes[0]?.sequence }]);

    p.answer(writes, written);
    p.answer(
      p.gateway.carried.map((each) => each.release),
      { kind: 'released' },
    );
    p.acquire('held');
    expect(p.sent).toEqual(['acquire held']);
    p.clock.pass(0);

    expect([outcomes, p.sent]).toEqual([['released'], ['acquire held']]);
  });

  it('is submitted once the write is answered without it', () => {
    const p = new ScriptedProcess();
    p.write('r');
    release(p);
    p.clock.pass(5_000);
    expect(p.sent).toEqual(['write r']);

    p.answerWrites();

    expect(p.sent).toEqual(['write r', 'release held']);
  });

  it('is not submitted early after the table has had no room for it', () => {
    const p = new ScriptedProcess();
    p.write('r');
    release(p);

    p.answer(
      p.gateway.carried.map((each) => each.release),
      answers.noRoom(1),
    );
    p.clock.pass(5_000);

    expect(p.sent).toEqual(['write r']);
  });

  it.each(['its time limit', 'its signal'])('goes when the caller of the write gives up by %s', (cause) => {
    const p = new ScriptedProcess();
    const request = { kind: 'write', register: 'r', value: 'v', expected: undefined } as const;
    const body = { kind: 'guarded', guard: { name: 'held', token: p.hold.token }, request } as const;
    const write = p.pool.run({ body, undone: '', limitMs: 100 }, () => undefined);
    release(p);

    if (cause === 'its signal') write.withdraw();
    p.clock.pass(cause === 'its signal' ? 0 : 100);

    expect(p.sent).toEqual(['write r', 'release held']);
  });

  it('keeps later acquires of its lock and its owner behind it, and no others', () => {
    const p = new ScriptedProcess();
    p.write('r');
    release(p);

    p.acquire('held');
    p.acquire('y', { parts: [{ name: 'y', mode: 'X', permits: 1, limit: 0 }], owner: 'ann' });
    p.acquire('other');
    expect(p.sent).toEqual(['write r', 'acquire other']);
    p.answerWrites();

    expect(p.sent.slice(2)).toEqual(['release held', 'acquire held', 'acquire y']);
  });

  it('makes a close wait, and is submitted before the session ends', () => {
    const p = new ScriptedProcess();
    p.write('r');
    release(p);
    let isKept = true;

    expect(p.pool.hasWork).toBe(true);
    p.pool.interrupt(() => {
      isKept = false;
    });
    expect(isKept).toBe(true);
    p.pool.close(() => undefined);

    expect([p.sent, isKept]).toEqual([['write r', 'release held'], false]);
  });
});

it('a release behind several writes travels with none, and waits for all', () => {
  const p = new ScriptedProcess();
  p.write('r');
  p.write('s');
  release(p);
  const [first, second] = [p.gateway.submitted.slice(0, 1), p.take().slice(1)];

  p.answer(second, written);
  p.clock.pass(0);
  expect([p.sent, p.gateway.carried]).toEqual([[], []]);
  p.answer(first, written);
  p.clock.pass(0);

  expect(p.sent).toEqual(['release held']);
});

it('the release of a lease waits for the writes under its token, and for no others', () => {
  const p = new ScriptedProcess();
  const request = { kind: 'write', register: 'r', value: 'v', expected: undefined } as const;
  p.run({ kind: 'guarded', guard: { name: 'lease', token: 7 }, request });
  p.run({ kind: 'release-lease', name: 'lease', id: 'a', token: 7, extensions: 0 });
  release(p);
  expect(p.sent).toEqual(['write r', 'release held']);

  p.answerWrites();

  expect(p.sent.at(-1)).toBe('release-lease lease');
});
