import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';

/** An endpoint for clients that are not meant to be served. It counts connections, and closes each at once. */
export interface ClosingServer extends AsyncDisposable {
  readonly address: string;
  connections(): number;
}

export async function closingServer(): Promise<ClosingServer> {
  let count = 0;
  const server = createServer((socket) => {
    count += 1;
    socket.destroy();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    connections: () => count,
    [Symbol.asyncDispose]: () => new Promise((resolve) => server.close(() => resolve())),
  };
}
