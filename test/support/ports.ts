import { randomInt } from 'node:crypto';
import { createServer, type Server } from 'node:net';

/** `host:port` by node id. */
export type Addresses = Readonly<Record<string, string>>;

/**
 * The blocks end below the ports that systems give to outgoing connections, which could take the port of a node while
 * it is down. They begin above the fixed ports of the golden data.
 */
const lowest = 20_000;
const blockSize = 50;
const blocks = 250;

/** The ports of this process's blocks that it has not handed out yet. */
const unused: number[] = [];

/**
 * Ports of 127.0.0.1 that nobody listens on. While this process lives, no other call returns them again, here or in
 * another process. So a node can stop and find its port still free.
 */
export async function freePorts(count: number): Promise<readonly number[]> {
  const found: number[] = [];
  while (found.length < count) {
    const port = unused.shift();
    if (port === undefined) await claimBlock();
    else if (await isFree(port)) found.push(port);
  }
  return found;
}

/** Like `freePorts`, for one address such as `127.0.0.1:20001`. */
export const freeAddress = async (): Promise<string> => `127.0.0.1:${(await freePorts(1))[0]}`;

/** Like `freePorts`, with an address for each id, as the option `members` takes them. */
export async function freeAddresses(ids: readonly string[]): Promise<Addresses> {
  const ports = await freePorts(ids.length);
  return Object.fromEntries(ids.map((id, at) => [id, `127.0.0.1:${ports[at]}`]));
}

/** The port of `host:port`. */
export const portOf = (address: string): number => Number(address.slice(address.lastIndexOf(':') + 1));

/** Whether a server could listen on this port of 127.0.0.1 just now. */
export async function isFree(port: number): Promise<boolean> {
  const server = await tryListening(port);
  if (server !== undefined) await new Promise((resolve) => server.close(resolve));
  return server !== undefined;
}

/** A block belongs to the process that listens on its first port. The system ends the claim with the process. */
async function claimBlock(): Promise<void> {
  const start = randomInt(blocks);
  for (let tried = 0; tried < blocks; tried += 1) {
    const first = lowest + ((start + tried) % blocks) * blockSize;
    const claim = await tryListening(first);
    if (claim === undefined) continue;
    claim.unref();
    for (let port = first + 1; port < first + blockSize; port += 1) unused.push(port);
    return;
  }
  throw new Error(`no free ports of 127.0.0.1 between ${lowest} and ${lowest + blocks * blockSize}`);
}

const tryListening = (port: number): Promise<Server | undefined> =>
  new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', () => resolve(undefined));
    server.listen({ port, host: '127.0.0.1', exclusive: true }, () => resolve(server));
  });
