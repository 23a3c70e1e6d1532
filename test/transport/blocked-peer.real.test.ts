import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { Subprocess } from '../support/subprocess.ts';
import { needsPosix } from '../systems.ts';
import { TestNode } from './node.ts';

const program = fileURLToPath(new URL('programs/blocked-peer.mjs', import.meta.url));

// From Node.js 20.13 on, HTTP/2 can loop for ever if a stream is reset before the end of its connection was read.
it('a process that was stopped until its peers disconnected runs again when resumed', { timeout: 30_000 }, async () => {
  needsPosix('SIGSTOP');
  const node = await new TestNode('a', { timing: { inboundKeepaliveMs: 300 } }).start();
  await using peer = new Subprocess([program, node.address], { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  expect(await once(peer.child, 'message')).toEqual(['linked', undefined]);

  peer.signal('SIGSTOP');
  // The node pings it, and closes the connection without an answer. This takes real time.
  await pause(1_500);
  peer.signal('SIGCONT');
  const answered = new Promise((resolve) => {
    peer.child.on('message', (message) => message === 'are you there?' && resolve(message));
  });
  peer.send('are you there?');
  const answer = await Promise.race([answered, pause(10_000)]);
  await peer.kill();
  await node.transport.close();

  expect(answer).toBe('are you there?');
});
