import { writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import Fastify from 'fastify';
import { createTestCluster } from 'holdfast/testing';
import { build } from 'rolldown';
import { expect, it } from 'vitest';
import { holdfastPlugin } from '../../src/adapters/fastify.ts';
import * as own from '../../src/errors.ts';
import { Mutex } from '../../src/facades/mutex.ts';
import { fencingStatusOf } from '../../src/fencing/index.ts';
import type { HoldfastNode } from '../../src/index.ts';
import { builtRelease, commitOf, entryOf } from '../e2e/released-build.ts';
import { lastRelease } from '../formats/last-release.ts';
import { temporaryDirectory } from '../support/directory.ts';

// The sources are one copy of the package, and the build is another.

const classes = Object.entries(own).flatMap(([name, type]) =>
  typeof type === 'function' && type.prototype instanceof own.LockError ? [[name, type] as const] : [],
);
const errorOf = (copy: object, name: string): Error => Reflect.construct(Reflect.get(copy, name), ['text', {}]);

function expectRecognized(copy: object): void {
  const shared = classes.filter(([name]) => name in copy);
  expect(shared.length).toBeGreaterThan(20);
  for (const [name, type] of shared) {
    const error = errorOf(copy, name);
    expect(error.constructor).not.toBe(type);
    expect(error.name).toBe(name);
    expect(error).toBeInstanceOf(own.LockError);
    expect(classes.filter(([, each]) => error instanceof each)).toEqual([[name, type]]);
  }
  expect(fencingStatusOf(errorOf(copy, 'FencedError'))).toBe(412);
}

it('the errors of a minified bundle keep their names, and another copy recognizes them', async () => {
  using directory = temporaryDirectory();
  const [input, file] = [join(directory.path, 'program.mjs'), join(directory.path, 'program.js')];
  const entry = (path: string): string =>
    JSON.stringify(fileURLToPath(new URL(`../../dist/src/${path}`, import.meta.url)));
  writeFileSync(
    input,
    `export { ${classes.map(([name]) => name)} } from ${entry('index.js')};
    export { FencingHeaderError } from ${entry('fencing/index.js')};`,
  );
  await build({
    input,
    platform: 'node',
    output: { dir: directory.path, format: 'cjs', minify: true, codeSplitting: false },
  });
  const copy = createRequire(import.meta.url)(file);

  expectRecognized(copy);
  expect(errorOf(copy, 'FencingHeaderError').name).toBe('FencingHeaderError');
  expect(fencingStatusOf(new copy.FencingHeaderError('text', 'missing'))).toBe(428);
  expect(fencingStatusOf(new copy.FencingHeaderError('text', 'repeated'))).toBe(400);
});

it('the errors of the last release are recognized', async ({ skip }) => {
  const release = await builtRelease(commitOf[lastRelease]);
  if ('missing' in release) return skip(release.missing);

  expectRecognized(await entryOf(release.root));
});

it('similar errors of other libraries are not taken for ours', () => {
  class LockError extends Error {}
  class TimeoutError extends Error {}
  const fields = { code: 'TIMEOUT', outcome: 'unknown', retryable: true };
  const others = [
    new LockError(),
    Object.assign(new TimeoutError(), fields),
    fields,
    Object.create(null),
    null,
    'text',
  ];

  expect(others.filter((other) => other instanceof own.LockError || other instanceof own.TimeoutError)).toEqual([]);
});

it('a subclass of an application has its own name, and only its own instances', async () => {
  class TimeoutError extends own.ConnectionError {}
  const error = new TimeoutError('text');

  expect(error.name).toBe('TimeoutError');
  expect([TimeoutError, own.ConnectionError, own.TimeoutError].map((type) => error instanceof type)).toEqual([
    true,
    true,
    false,
  ]);
  expect(errorOf(await import('holdfast'), 'TimeoutError')).not.toBeInstanceOf(TimeoutError);
});

it('an adapter with a provider of another copy answers a busy and a lost lock without naming holders', async () => {
  await using cluster = await createTestCluster({ nodes: 1 });
  const provider = cluster.node('a') as unknown as HoldfastNode;
  await using app = Fastify();
  await app.register(holdfastPlugin, { provider });
  app.get('/:name', { config: { lock: { name: ':name', timeout: 0 } } }, async () => {
    await provider.forceRelease('lost', { actor: 'ann', reason: '' });
    return 'done';
  });
  await provider.acquireLock('busy');

  expect((await app.inject('/busy')).json()).toMatchObject({ statusCode: 503, message: 'Service Unavailable' });
  expect((await app.inject('/lost')).json()).toMatchObject({ code: 'LOCK_LOST', message: 'Internal Server Error' });
});

it('work that fails with an error of another copy has an unknown outcome', async () => {
  await using cluster = await createTestCluster({ nodes: 1 });

  const used = cluster
    .node('a')
    .createLock('job')
    .use(() => Promise.reject(new own.TimeoutError('text')));

  await expect(used).rejects.toMatchObject({ outcome: 'unknown' });
});

// Vitest fails at an unhandled rejection.
it('a mutex with a provider of another copy need not await a release that is never confirmed', async () => {
  await using cluster = await createTestCluster({ nodes: 1 });
  const client = cluster.client('worker');
  const mutex = new Mutex(client as unknown as HoldfastNode, 'job');
  const release = await cluster.settle(mutex.acquire());
  cluster.isolate('worker');

  const released = release();
  await cluster.advance(20_000);
  await new Promise(setImmediate);

  await expect(released).rejects.toMatchObject({ code: 'TIMEOUT' });
});
