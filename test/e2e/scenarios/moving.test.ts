import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { Holdfast, type HoldfastClient, type NodeStatus } from 'holdfast';
import { expect, it } from 'vitest';
import { freePorts } from '../../support/ports.ts';
import { until } from '../../support/waiting.ts';
import { Cli, run } from '../serving.ts';

type Addresses = Readonly<Record<string, string>>;
type Members = readonly { readonly id: string; readonly address: string }[];

/** What a process may take to start on a machine that has much else to do. */
const busyMs = 60_000;

const ids = ['a', 'b', 'c'] as const;

/** Processes of `holdfast serve` that are always given the first addresses of all members. */
class MovingCluster implements AsyncDisposable {
  readonly first: Addresses;
  /** Where each node is now. */
  addresses: Addresses;
  readonly #folder: string = mkdtempSync(join(tmpdir(), 'holdfast-moving-'));
  readonly #nodes: Map<string, Cli> = new Map();

  constructor(first: Addresses) {
    this.first = first;
    this.addresses = first;
    for (const id of ids) this.#start(id);
  }

  /** Stops the node as an operator would, and starts it at another address. No other node is reconfigured. */
  async move(id: string, address: string): Promise<void> {
    await this.#nodes.get(id)?.kill('SIGTERM');
    this.addresses = { ...this.addresses, [id]: address };
    this.#start(id);
  }

  /** Whether every node names all addresses. */
  async isKnownToAll(): Promise<boolean> {
    const answers = await Promise.all(ids.map((id) => this.#membersAt(id)));
    return answers.every((members) => members !== undefined && this.#isRight(members));
  }

  /** Whether `holdfast status`, given only this node, finds all nodes, and each names all addresses. */
  async isShownBy(id: string): Promise<boolean> {
    const { out } = await run(['status', '--json', '--endpoints', this.addresses[id] ?? '']);
    const { nodes }: { readonly nodes: readonly { readonly endpoint: string; readonly status?: NodeStatus }[] } =
      JSON.parse(out);
    const found = nodes.map(({ endpoint, status }) => ({ id: status?.nodeId ?? endpoint, address: endpoint }));
    return this.#isRight(found) && nodes.every(({ status }) => this.#isRight(status?.members ?? []));
  }

  async #membersAt(id: string): Promise<Members | undefined> {
    try {
      await using client = await Holdfast.connect({
        endpoints: [this.addresses[id] ?? ''],
        requireLeader: false,
        readyTimeout: 1_000,
      });
      return (await client.status()).members;
    } catch {
      return undefined;
    }
  }

  #isRight(members: Members): boolean {
    return members.length === ids.length && members.every(({ id, address }) => this.addresses[id] === address);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#nodes.values()].map((node) => node.kill()));
    rmSync(this.#folder, { recursive: true, force: true });
  }

  #start(id: string): void {
    const members = Object.entries(this.first).map((pair) => pair.join('='));
    const flags = ['--node-id', id, '--listen', this.addresses[id] ?? '', '--members', members.join(',')];
    const place = ['--data-dir', join(this.#folder, id), '--health-listen', 'off'];
    this.#nodes.set(id, new Cli(['serve', ...flags, ...place]));
  }
}

/** Takes and releases a lock until `isOver`, and adds the token of each grant to `tokens`. */
async function work(client: HoldfastClient, tokens: number[], isOver: () => boolean): Promise<void> {
  while (!isOver()) {
    const handle = await client.acquireLock('busy', { timeout: busyMs });
    tokens.push(handle.fencingToken);
    await handle.release();
    // At full speed it would take the processor from the nodes.
    await pause(20);
  }
}

it('a cluster whose members all move, one after the other, keeps its locks and clients', async () => {
  const ports = (await freePorts(3 * ids.length)).map((port) => `127.0.0.1:${port}`);
  await using cluster = new MovingCluster(Object.fromEntries(ids.map((id, at) => [id, ports[at] ?? ''])));
  await using client = await Holdfast.connect({
    endpoints: Object.values(cluster.first),
    sessionTtl: busyMs,
    readyTimeout: busyMs,
  });
  const kept = await Promise.all(ids.map((id) => client.acquireLock(`kept/${id}`)));
  const tokens: number[] = [];
  let isOver = false;
  const working = work(client, tokens, () => isOver);
  // An error is reported to the caller that awaits it.
  working.catch(() => undefined);

  for (const [at, id] of [...ids, ...ids.slice(0, 1)].entries()) {
    await cluster.move(id, ports[ids.length + at] ?? '');
    await until(`${id} is known at its new address`, () => cluster.isKnownToAll(), busyMs);
    const grants = tokens.length;
    await until(`grants after the move of ${id}`, () => tokens.length > grants + 5, busyMs);
    expect(kept.map(({ isHeld }) => isHeld)).toEqual(ids.map(() => true));
  }
  isOver = true;
  await working;

  for (const id of ids) expect(await cluster.isShownBy(id)).toBe(true);
  expect(await Promise.all(kept.map((handle) => client.verify(handle)))).toEqual(ids.map(() => true));
  expect(tokens).toEqual([...new Set(tokens)].sort((one, other) => one - other));
});
