import { Metadata, type ServerInterceptingCallInterface } from '@grpc/grpc-js';
import { expect, it } from 'vitest';
import { AcceptedCall } from '../../../src/transport/clients/accepted-call.ts';

it('reads more waiting messages than the stack has room for, as gRPC has them behind a compressed one', () => {
  let listener: Parameters<ServerInterceptingCallInterface['start']>[0] | undefined;
  let [waiting, received] = [0, 0];
  const message = Buffer.alloc(0);
  const call: Partial<ServerInterceptingCallInterface> = {
    getConnectionInfo: () => ({}),
    start: (started) => {
      listener = started;
      started.onReceiveMetadata(new Metadata());
    },
    startRead: () => {
      if (waiting === 0) return;
      waiting -= 1;
      listener?.onReceiveMessage(message);
    },
  };
  const count = (): void => {
    received += 1;
  };
  new AcceptedCall(call as ServerInterceptingCallInterface, { message: count, ended: () => undefined });

  waiting = 50_000;
  listener?.onReceiveMessage(message);

  expect(received).toBe(50_001);
});
