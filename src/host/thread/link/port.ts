import { type MessagePort, receiveMessageOnPort } from 'node:worker_threads';
import type { Port } from '../../../thread/index.ts';

/** The port of a real channel between threads. */
export const portOf = <Sent, Received>(port: MessagePort): Port<Sent, Received> => ({
  send: (batch) => port.postMessage(batch),
  take: () => receiveMessageOnPort(port)?.message,
  listen: (arrived) => void port.on('message', arrived),
});
