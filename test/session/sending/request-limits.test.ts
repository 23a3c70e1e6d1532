import { describe, expect, it } from 'vitest';
import { diskLow, nodeFull } from '../../../src/gateway/index.ts';
import { acquireParams } from '../../acquire-params.ts';
import { Boundary } from '../../thread/boundary.ts';
import { ScriptedProcess } from './scripted-process.ts';

const overloaded = { error: { code: 'OVERLOADED', outcome: 'not-applied' } };
const paramsOf = (name: string) => acquireParams({ name, waits: true, limitMs: undefined });

describe('limits.openRequests', () => {
  it('counts requests that have not left the process, but not the callers that share one', () => {
    const p = new ScriptedProcess();
    p.gateway.openRequestsMax = 3;
    p.acquire('sent');
    p.gateway.reroute('down');
    for (let at = 0; at < 10; at += 1) p.pool.acquireShared(paramsOf('shared'), () => undefined);

    const calls = p.burst('x', 2);
    p.clock.pass(0);

    expect(calls.map(({ outcome }) => outcome)).toMatchObject([undefined, overloaded]);
  });

  it('refuses no work that has begun', () => {
    const p = new ScriptedProcess();
    p.acquire('first');
    p.gateway.openRequestsMax = 1;
    p.gateway.refused = nodeFull(1);

    for (const kind of ['take-lease', 'extend-lease'] as const) p.run({ kind, name: 'l', id: 'a', ttlMs: 1_000 });
    p.write('r');
    p.acquire('held', { parts: [{ name: 'held', mode: 'X', permits: 1, limit: 0 }], owner: 'ann', reenters: true });
    p.hold.release(() => undefined);
    p.answerWrites();

    expect(p.sent).toEqual(['acquire first', 'extend-lease l', 'write r', 'acquire held', 'release held']);
  });

  it('with a thread accepts the burst of one iteration of the loop, and refuses in the next', () => {
    const boundary = new Boundary({ blockMsMax: 0 });
    boundary.inner.openRequestsMax = 3;
    boundary.hold();
    boundary.inner.reroute('down');
    boundary.time.advance(1);

    for (let at = 0; at < 10; at += 1) boundary.pool.acquire(paramsOf('y'), () => undefined);
    boundary.time.advance(1);

    expect(boundary.acquire()).toMatchObject([overloaded]);
    expect(boundary.pool.unsentRequests).toBe(10);
  });
});

it.each([nodeFull(1), diskLow('a')])('a caller learns of a refusal with $code only from the event loop', (refusal) => {
  const p = new ScriptedProcess();
  p.gateway.refused = refusal;

  const call = p.acquire('x');
  expect(call.outcome).toBeUndefined();
  p.clock.pass(0);

  expect(call.outcome).toMatchObject({ error: { code: refusal.code } });
});
