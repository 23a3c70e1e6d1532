import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { RequestBody } from '../../../src/commands/index.ts';
import { noPosition, type Position, RequestOrder } from '../../../src/session/sending/request-order.ts';

const call = fc.record({
  kind: fc.constantFrom('acquire', 'reentry', 'release', 'write', 'force', 'lease', 'take'),
  name: fc.constantFrom('a', 'b*'),
  token: fc.constantFrom(1, 2),
  register: fc.constantFrom('r', 's'),
});

type Call = typeof call extends fc.Arbitrary<infer Value> ? Value : never;

interface Waiting extends Call {
  position: Position<Waiting>;
}

function requestOf({ kind, name, token, register }: Call) {
  const acquire = { kind: 'acquire', name, mode: 'X', waits: true } as const;
  const bodies: Record<Call['kind'], RequestBody> = {
    acquire,
    reentry: acquire,
    release: { kind: 'release', name, token },
    write: {
      kind: 'guarded',
      guard: { name, token },
      request: { kind: 'write', register, value: '', expected: undefined },
    },
    force: { kind: 'force-release', name, token, actor: '', reason: '' },
    lease: { kind: 'extend-lease', name, id: `${token}`, ttlMs: 1 },
    take: { kind: 'take-lease', name, id: `${token}`, ttlMs: 1 },
  };
  return { body: bodies[kind], enters: kind === 'reentry' ? { name, token } : undefined };
}

function mustFollow(later: Call, earlier: Call): boolean {
  if (later.kind === 'write' && earlier.kind === 'write' && later.register === earlier.register) return true;
  if (later.name !== earlier.name) return false;
  const isSameLease = (earlier.kind === 'lease' || earlier.kind === 'take') && earlier.token === later.token;
  if (later.kind === 'lease') return isSameLease || earlier.kind === 'force';
  if ((later.kind !== 'release' && later.kind !== 'write') || earlier.kind === 'force') return true;
  if (earlier.kind === 'lease') return later.kind === 'write';
  return earlier.kind !== 'acquire' && earlier.kind !== 'take' && earlier.token === later.token;
}

it('a request waits exactly for those that it must follow, and is named when the last of them leaves', async () => {
  const counts = { passed: 0, freed: 0 };
  await fc.assert(
    fc.property(fc.array(fc.oneof(call, call, fc.nat()), { minLength: 20, maxLength: 40 }), (steps) => {
      const order = new RequestOrder<Waiting>();
      const all: Waiting[] = [];
      const free = () => all.filter((each, at) => !all.slice(0, at).some((earlier) => mustFollow(each, earlier)));
      for (const step of steps) {
        const before = free();
        if (typeof step === 'number') {
          const named = all.splice(step % all.length, 1).flatMap((leaving) => order.remove(leaving));
          const freed = free().filter((each) => !before.includes(each));
          counts.freed += freed.length;
          expect(freed.every((each) => named.includes(each))).toBe(true);
        } else {
          const isBehind = all.some((earlier) => mustFollow(step, earlier));
          if (!isBehind && all.some(({ name }) => name === step.name)) counts.passed += 1;
          expect(order.isAnyAhead(requestOf(step))).toBe(isBehind);
          const waiting: Waiting = { ...step, position: noPosition };
          waiting.position = order.add(waiting, requestOf(step), 'push');
          all.push(waiting);
        }
        const after = free();
        expect(all.map((each) => order.firstFor(each) === each)).toEqual(all.map((each) => after.includes(each)));
      }
    }),
  );
  expect(Math.min(counts.passed, counts.freed)).toBeGreaterThan(10);
});
