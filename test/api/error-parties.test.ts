import { Writable } from 'node:stream';
import { inspect } from 'node:util';
import { ConsoleLogger } from '@nestjs/common';
import { pino } from 'pino';
import { describe, expect, it, vi } from 'vitest';
import { neutralized } from '../../src/adapters/refusals/neutral-error.ts';
import { messageFor } from '../../src/cli/output/exit-codes.ts';
import { refusalOf } from '../../src/dashboard/refusal.ts';
import { createFence } from '../../src/fencing/index.ts';
import { CancelledError, SessionExpiredError, TimeoutError } from '../../src/index.ts';
import { answerForError } from '../../src/sidecar/answers.ts';
import type { TestCluster } from '../../src/testing/public.ts';
import { packed, unpacked } from '../../src/thread/values.ts';
import { start } from '../testing/start.ts';
import { outcomeOf } from './pair.ts';

const by = { actor: 'bob-of-ops', reason: 'suspected fraud' };
const owner = 'ann@example.com';

/** An error, and what it knows about others. */
type Meet = (cluster: TestCluster) => Promise<readonly [error: unknown, ...names: string[]]>;

const meetings: Readonly<Record<string, Meet>> = {
  'a timeout': async (cluster) => {
    const { fencingToken } = await cluster.client('other-host').acquireLock('x', { owner });
    const error = await outcomeOf(cluster.client().acquireLock('x', { timeout: 50 }));
    return [error, 'other-host', owner, String(fencingToken)];
  },
  'a refusal without a wait': async (cluster) => {
    const { fencingToken } = await cluster.client('other-host').acquireLock('x', { owner });
    const error = await outcomeOf(cluster.client().acquireLock('x', { timeout: 0 }));
    return [error, 'other-host', owner, String(fencingToken)];
  },
  'a deadlock': async (cluster) => {
    const node = cluster.node('a');
    await Promise.all([node.acquireLock('x', { owner: 'task' }), node.acquireLock('y', { owner })]);
    await new Promise((onQueued) => void outcomeOf(node.acquireLock('x', { owner, onQueued })));
    return [await outcomeOf(node.acquireLock('y', { owner: 'task' })), owner];
  },
  'a forced release': async (cluster) => {
    const node = cluster.node('a');
    const error = await outcomeOf(node.createLock('x').use(() => node.forceRelease('x', by)));
    return [error, by.actor, by.reason];
  },
  'a closed session': async (cluster) => {
    const [node, client] = [cluster.node('a'), cluster.client()];
    await node.acquireLock('x');
    const { promise: queued, resolve: onQueued } = Promise.withResolvers();
    const waiting = outcomeOf(client.acquireLock('x', { onQueued }));
    await queued;
    await node.closeSession((await node.inspect('x')).queue[0]?.session ?? 0, by);
    return [await waiting, by.actor, by.reason];
  },
  'a hold that was attached elsewhere': async (cluster) => {
    const handle = await cluster.node('a').acquireLock('x', { transferable: true });
    await cluster.client('other-host').attachLock(handle.ticket ?? { name: '', secret: '' });
    return [await outcomeOf(handle.release()), 'other-host'];
  },
  'a write to a register': async (cluster) => {
    const node = cluster.node('a');
    const [earlier, later] = [await node.acquireLock('x'), await node.acquireLock('y')];
    await node.createRegister('r').set('', { guard: later });
    return [await outcomeOf(node.createRegister('r').set('', { guard: earlier })), String(later.fencingToken)];
  },
  'a fence': async () => {
    const fence = createFence();
    fence.admit('r', 987_654);
    return [await outcomeOf(Promise.try(() => fence.admit('r', 1))), '987654'];
  },
};

function loggedByPino(err: unknown): string {
  let text = '';
  const write = (line: Buffer): void => {
    text += line;
  };
  pino(new Writable({ write })).error({ err });
  return text;
}

function loggedByNest(failure: unknown): string {
  using write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  new ConsoleLogger({ json: true }).log({ failure });
  return write.mock.calls.join();
}

describe.each(Object.entries(meetings))('the error of %s', (_, meet) => {
  it('names others in logs and for operators, but not in its message, stack or JSON', async () => {
    const cluster = await start({ nodes: 1, time: 'virtual' });
    await cluster.settle(cluster.node('a').raiseTokens({ above: 7_000_000 }));

    const [error, ...names] = await cluster.settle(meet(cluster));

    const namedIn = (text: string): readonly string[] => names.filter((name) => text.includes(name));
    const { message, stack, code, outcome, retryable } = Object(error);
    expect([message, stack, JSON.stringify(error)].flatMap(namedIn)).toEqual([]);
    expect(JSON.parse(JSON.stringify(error))).toMatchObject({ code, outcome, retryable });
    const { detail } = Object(answerForError(error).body);
    // No command uses a fence or a guard.
    const ofCommand = code === 'FENCED' ? [] : [messageFor(error)];
    const shown = [inspect(error), loggedByPino(error), detail, refusalOf(error).text, ...ofCommand];
    expect(shown.map(namedIn)).toEqual(shown.map(() => names));

    const causes = [
      new Error('failed', { cause: error }),
      new DOMException('aborted', { name: 'AbortError', cause: error }),
      new SuppressedError(new Error('a bug'), error),
      new AggregateError([error]),
      { error },
      new Map([[1, error]]),
      new (class Result {
        readonly error = error;
      })(),
      Object.assign(new Error('refused'), { options: { cause: error } }),
    ];
    const wrappers = [error, neutralized(error), ...causes.map((cause) => new CancelledError('cancelled', { cause }))];
    const attachments = [
      { previous: error },
      { errors: [error] },
      { attempts: [{ reason: error }] },
      { answer: { message: 'refused', reason: error } },
      { byError: new Map([[error, new Set([error])]]) },
      { retry: Object.assign(() => undefined, { last: error }) },
      { [Symbol('previous')]: error },
      { wrapped: new Error('refused', { cause: error }) },
      { result: Promise.resolve(error) },
      { rest: new Set([error]).values() },
      { answer: Object.defineProperty({ message: 'refused' }, 'reason', { enumerable: true, get: () => error }) },
      { all: Object.defineProperty(new Error('refused'), 'errors', { get: () => [error] }) },
      { box: { [inspect.custom]: () => error } },
    ];
    wrappers.push(...attachments.map((fields) => Object.assign(new CancelledError('cancelled'), fields)));
    for (const each of wrappers) {
      const view = Object(each).toJSON();
      const inspected = [false, true].map((showHidden) => inspect(view, { depth: 9, showHidden }));
      const texts = [JSON.stringify(each), loggedByNest(each), loggedByPino(view), ...inspected];
      expect(texts.flatMap(namedIn)).toEqual([]);
      expect(inspect(view, { depth: 9 })).toContain(Object(each).message);
    }
    expect(loggedByNest(error)).toContain(JSON.stringify(message).slice(1, -1));
    expect(JSON.parse(loggedByPino(Object(error).toJSON())).err).toMatchObject({
      code,
      stack: expect.stringContaining(stack),
    });
  });
});

it('the JSON of an error keeps its other fields, also those that a program has added', () => {
  const error = Object.assign(new TimeoutError('late', { position: 2 }), { orderId: 7 });
  Object.assign(error, { tries: [new Error('failed'), { id: 7 }] });

  expect(JSON.parse(JSON.stringify(error))).toEqual({
    code: 'TIMEOUT',
    outcome: 'not-applied',
    retryable: true,
    position: 2,
    orderId: 7,
    tries: [{}, { id: 7 }],
  });
});

it('serializers get the values that a program has attached to an error', () => {
  const order = { cents: 5n, lines: new Map([['tea', new Set([1])]]) };
  Object.assign(order, { self: order });
  const error = Object.assign(new TimeoutError('late'), { order, at: new Date(0), rollback: new Error('no rollback') });

  for (const name of ['order', 'at', 'rollback'] as const) expect(error.toJSON()[name]).toBe(error[name]);
  for (const text of ['5n', 'tea', 'no rollback']) expect(loggedByNest(error)).toContain(text);
});

it('a value with a toJSON costs those beside it nothing', () => {
  const price = new (class {
    get cents() {
      return 5;
    }
  })();
  const link = new URL('shop:tea');
  const refund = Object.assign(new Error('no refund', { cause: link }), { details: { id: 7 }, cycle: 'monthly' });
  const error = Object.assign(new TimeoutError('late'), {
    order: { link, price, links: new Map([['green', link]]) },
    refund,
  });

  expect(Object(error.toJSON()['order']).price).toBe(price);
  expect(JSON.parse(JSON.stringify(error)).refund).toEqual({ details: { id: 7 }, cycle: 'monthly' });
  for (const text of ['green', 'no refund']) expect(loggedByNest(error)).toContain(text);
});

it('what a program hides with its own toJSON or inspector stays hidden', () => {
  const own = Object.assign(new Error('busy'), { password: 'secret', toJSON: () => ({ status: 409 }) });
  const logins = new Map([['shop', { password: 'secret', [inspect.custom]: () => 'a login' }]]);
  const error = Object.assign(new TimeoutError('late', { cause: own }), { own, all: [own], logins });

  expect(JSON.parse(JSON.stringify(error))).toMatchObject({ own: { status: 409 }, all: [{ status: 409 }] });
  expect([JSON.stringify(error), loggedByNest(error), loggedByPino(error.toJSON())].join()).not.toContain('secret');
});

it('a getter or an inspector costs an attached object nothing', () => {
  const day = {
    get next() {
      return day;
    },
  };
  const error = Object.assign(new TimeoutError('late'), {
    day,
    price: { currency: 'EUR', [inspect.custom]: () => '5' },
  });

  expect(error.toJSON()['day']).toBe(day);
  expect(loggedByNest(error)).toContain('EUR');
});

it('a program can add the holders to the JSON again', () => {
  const view = Object.assign(new TimeoutError('late').toJSON(), { holders: ['shown'] });

  expect(JSON.parse(JSON.stringify(view)).holders).toEqual(['shown']);
});

it('errors that refer to each other have a JSON', () => {
  const all = Array.from({ length: 30 }, () => new TimeoutError('late'));
  for (const error of all) Object.assign(error, { all });

  expect(JSON.parse(JSON.stringify(all[0])).all).toHaveLength(30);
});

it('a getter that throws costs only its own field', () => {
  const broken = { enumerable: true, get: () => expect.unreachable() };
  const cause = Object.defineProperty(new Error('refused'), 'code', broken);
  const order = Object.defineProperty({ id: 7, shop: new URL('shop:tea') }, 'total', broken);
  const error = Object.assign(new TimeoutError('late', { cause }), { order });

  expect(JSON.parse(JSON.stringify(error)).order).toEqual({ id: 7, shop: 'shop:tea' });
  expect(loggedByNest(error)).toContain('refused');
});

it('serializers get an error with its message, stack and cause, and without toJSON', () => {
  const cause = Object.assign(new RangeError('refused'), { errno: -111 });
  const error = new TimeoutError('late', { cause });
  const view = error.toJSON();

  expect(view).toBeInstanceOf(TimeoutError);
  expect([view['name'], view['message'], view['stack'], view['toJSON']]).toEqual([
    'TimeoutError',
    'late',
    error.stack,
    undefined,
  ]);
  expect(view['cause']).toBeInstanceOf(Error);
  expect(Object(view['cause'])).toMatchObject({
    name: 'RangeError',
    message: 'refused',
    stack: cause.stack,
    errno: -111,
  });
});

it('an error can be serialized whatever its cause is', () => {
  const getter = { get: () => expect.unreachable(), enumerable: true };
  const chain = Array.from({ length: 5_000 }).reduce((cause) => new Error('failed', { cause }));

  for (const cause of [Object.defineProperty(new Error('failed'), 'body', getter), chain])
    expect(JSON.parse(JSON.stringify(new CancelledError('cancelled', { cause }))).code).toBe('CANCELLED');
});

it('an error that is a cause of itself can be serialized', () => {
  const error = new SessionExpiredError('ended', { by });
  Object.assign(error, { cause: new Error('failed', { cause: error }), context: { error } });

  expect(inspect(error.toJSON())).not.toContain(by.actor);
});

it('an error from another thread has the administrator in its field, and not in its JSON', () => {
  const error = unpacked(structuredClone(packed(new SessionExpiredError('ended', { by }))));

  expect(error).toMatchObject({ by });
  expect(JSON.stringify(error)).not.toContain(by.actor);
});
