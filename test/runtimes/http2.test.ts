import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { constants, createServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { until } from '../support/waiting.ts';
import { project } from './install.ts';
import { Process } from './process.ts';
import { bun, deno, nodeJs, offline, poisonedMemory } from './runtimes.ts';

it.for([nodeJs, bun, deno])('on $name, a client tries again after a GOAWAY with an error', async (runtime) => {
  let attempts = 0;
  const server = createServer().on('stream', (stream) => {
    attempts += 1;
    stream.on('error', () => {});
    stream.session?.goaway(constants.NGHTTP2_INTERNAL_ERROR);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const endpoints = [`127.0.0.1:${(server.address() as AddressInfo).port}`];

  const client = new Process(runtime, 'connect', { endpoints, readyTimeout: 120_000 });
  await until('three attempts, or a crash', () => attempts >= 3 || client.end !== undefined);

  expect(client.end).toBeUndefined();
});

it('makes Deno send a ping after the read during which it was asked for', async () => {
  const guard = new URL('../../src/transport/streams/deno-http2.ts', import.meta.url).href;
  const args = [...deno.flags, 'deno-http2.mjs', guard];
  const env = { ...process.env, ...offline, ...poisonedMemory };

  const { stdout } = await promisify(execFile)(deno.program, args, { cwd: project, env, timeout: 120_000 });

  // If `plain` becomes like `guarded`, this version of Deno no longer needs the guard.
  expect(JSON.parse(stdout)).toEqual({
    plain: ['read begins', 'write', 'read ends', 'answer'],
    guarded: ['read begins', 'read ends', 'write', 'answer'],
  });
});
