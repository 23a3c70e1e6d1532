import { setTimeout as pause } from 'node:timers/promises';
import type { HoldfastClient, NodeStatus } from 'holdfast';
import { expect, it } from 'vitest';
import { run } from '../../support/cli.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { pollMsMax, until } from '../../support/waiting.ts';

type Members = readonly { readonly id: string; readonly address: string }[];

const ids = ['a', 'b', 'c'] as const;

const isRight = (cluster: ProcessCluster, members: Members): boolean =>
  members.length === ids.length &&
  members.every(({ id, address }) => cluster.ids.includes(id) && cluster.addressOf(id) === address);

/** Whether every node names all addresses. */
async function isKnownToAll(cluster: ProcessCluster): Promise<boolean> {
  const answers = await Promise.all(ids.map((id) => cluster.status(id)));
  return answers.every((status) => isRight(cluster, status?.members ?? []));
}

/** Whether `holdfast status`, given only this node, finds all nodes, and each names all addresses. */
async function isShownBy(cluster: ProcessCluster, id: string): Promise<boolean> {
  const { out } = await run(['status', '--json', '--endpoints', cluster.addressOf(id)]);
  const { nodes }: { readonly nodes: readonly { readonly endpoint: string; readonly status?: NodeStatus }[] } =
    JSON.parse(out);
  const found = nodes.map(({ endpoint, status }) => ({ id: status?.nodeId ?? endpoint, address: endpoint }));
  return isRight(cluster, found) && nodes.every(({ status }) => isRight(cluster, status?.members ?? []));
}

/** Takes and releases a lock until `isOver`, and adds the token of each grant to `tokens`. */
async function work(client: HoldfastClient, tokens: number[], isOver: () => boolean): Promise<void> {
  while (!isOver()) {
    const handle = await client.acquireLock('busy', { timeout: pollMsMax });
    tokens.push(handle.fencingToken);
    await handle.release();
    // At full speed it would take the processor from the nodes.
    await pause(20);
  }
}

it('a cluster whose members all move, one after the other, keeps its locks and clients', async () => {
  await using cluster = await ProcessCluster.prepare(ids);
  for (const id of ids) cluster.start(id);
  await using client = await cluster.connect();
  const kept = await Promise.all(ids.map((id) => client.acquireLock(`kept/${id}`)));
  const tokens: number[] = [];
  let isOver = false;
  const working = work(client, tokens, () => isOver);
  // An error is reported to the caller that awaits it.
  working.catch(() => undefined);

  for (const id of [...ids, ...ids.slice(0, 1)]) {
    await cluster.move(id);
    await until(`${id} is known at its new address`, () => isKnownToAll(cluster));
    const grants = tokens.length;
    await until(`grants after the move of ${id}`, () => tokens.length > grants + 5);
    expect(kept.map(({ isHeld }) => isHeld)).toEqual(ids.map(() => true));
  }
  isOver = true;
  await working;

  expect(await Promise.all(ids.map((id) => isShownBy(cluster, id)))).toEqual(ids.map(() => true));
  expect(await Promise.all(kept.map((handle) => client.verify(handle)))).toEqual(ids.map(() => true));
  expect(tokens).toEqual([...new Set(tokens)].sort((one, other) => one - other));
});
