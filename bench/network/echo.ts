import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { freePorts } from '../../test/support/ports.ts';
import { nowMs } from '../clock.ts';

/** Opens a TCP connection on loopback, whose other end sends everything back. */
export async function connectToEcho(): Promise<Socket> {
  const [port = 0] = await freePorts(1);
  const server = createServer({ noDelay: true }, (accepted) => {
    server.close();
    accepted.pipe(accepted);
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  const socket = connect({ port, host: '127.0.0.1', noDelay: true });
  await once(socket, 'connect');
  return socket;
}

/** The milliseconds until one byte comes back. */
export async function roundTripOf(echo: Socket): Promise<number> {
  const sentAt = nowMs();
  echo.write('.');
  await once(echo, 'data');
  return nowMs() - sentAt;
}
