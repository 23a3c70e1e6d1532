import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Holdfast, type HoldfastNode } from 'holdfast';
import { nowMs, until } from '../clock.ts';
import { freePorts } from '../processes/free-ports.ts';
import { Link, type LinkShape } from './link.ts';

/** The largest value of a register. */
const value = 'x'.repeat(4_096);

/** Twice the data that a leader sends before a follower has acknowledged them. */
const writesAtOnce = 2_048;

/** Lets V8 compile, and the window of the connection grow. */
const warmMs = 2_000;

/**
 * The bytes of register values that a cluster of two voters commits per second. Each commit needs both disks and the link.
 * Both nodes run in this process.
 */
export async function committedPerSecond(shape: LinkShape, ms: number): Promise<number> {
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-link-'));
  const sites = await Promise.all(
    (await freePorts(2)).map(async (port, at) => {
      const link = new Link(port, shape);
      return { nodeId: `n${at}`, link, listen: `127.0.0.1:${port}`, advertise: `127.0.0.1:${await link.listen()}` };
    }),
  );
  const members = Object.fromEntries(sites.map(({ nodeId, advertise }) => [nodeId, advertise]));
  const nodes = await Promise.all(
    sites.map(({ nodeId, listen, advertise }) =>
      Holdfast.open({ nodeId, listen, advertise, members, dataDir: join(folder, nodeId) }),
    ),
  );
  try {
    const leader = await until('a leader', async () => nodes.find((node) => node.status().role === 'leader') ?? false);
    return ((await writesWithin(leader, ms)) * value.length) / (ms / 1_000);
  } finally {
    await Promise.all(nodes.map((node) => node.close()));
    for (const { link } of sites) link.close();
    await rm(folder, { recursive: true, force: true });
  }
}

async function writesWithin(node: HoldfastNode, ms: number): Promise<number> {
  const guard = await node.acquireLock('guard');
  const register = node.createRegister('value');
  const fromMs = nowMs() + warmMs;
  let writes = 0;
  const write = async (): Promise<void> => {
    for (;;) {
      await register.set(value, { guard });
      if (nowMs() > fromMs + ms) return;
      if (nowMs() >= fromMs) writes += 1;
    }
  };
  await Promise.all(Array.from({ length: writesAtOnce }, write));
  await guard.release();
  return writes;
}
