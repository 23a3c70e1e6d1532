import { EventEmitter } from 'node:events';
import { expect, it } from 'vitest';
import { RemoteCalls } from '../../../src/host/thread/link/remote-calls.ts';

it('the application reads the end of its sessions before a later request to unlock the directory', () => {
  const channel = new EventEmitter();
  const seen: string[] = [];
  const [outbox, inbox]: [string[], string[]] = [['session ended'], []];
  const application = { unlock: (): void => void seen.push('unlock') };
  new RemoteCalls({
    port: { postMessage: () => undefined, on: (event, listener) => channel.on(event, listener) },
    own: application,
    gateway: { flush: () => undefined, catchUp: () => void seen.push(...inbox.splice(0)) },
  });
  const thread = new RemoteCalls<object, typeof application>({
    port: { postMessage: (message) => channel.emit('message', message), on: () => undefined },
    own: {},
    gateway: { flush: () => void inbox.push(...outbox.splice(0)), catchUp: () => undefined },
  });

  thread.tell('unlock');

  expect(seen).toEqual(['session ended', 'unlock']);
});
