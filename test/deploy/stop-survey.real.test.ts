import { once } from 'node:events';
import { createServer } from 'node:http';
import { expect, it, onTestFinished, vi } from 'vitest';
import { checkHealth } from '../../src/cli/serve/health.ts';
import { InProcessCluster } from '../support/in-process-cluster.ts';
import { freePorts } from '../support/ports.ts';

/** Asks a health port whose `/can-stop` answers with this code, and whose routes all have this body. */
async function canStop(code: number, body: object, wait = 0): Promise<void> {
  const [port] = await freePorts(1);
  await using server = createServer(({ url }, response) => {
    response.writeHead(url === '/can-stop' ? code : 200).end(JSON.stringify(body));
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  await checkHealth({ address: `127.0.0.1:${port}`, canStop: true, timeout: 10_000, wait });
}

it('--can-stop asks the members itself if the node lacks the route or its leader cannot tell, and only then', async () => {
  const cluster = await InProcessCluster.start();
  onTestFinished(() => cluster.stop());
  onTestFinished(() => void vi.unstubAllEnvs());
  const endpoint = cluster.nodes[0]?.status().members.find(({ id }) => id === 'a')?.address;
  const nodeId = 'a';

  await canStop(503, { nodeId, endpoint }, 20_000);
  vi.stubEnv('HOLDFAST_ENDPOINTS', endpoint);
  await canStop(404, { nodeId }, 20_000);
  await expect(canStop(503, { nodeId })).rejects.toThrow('answered 503');
  await expect(canStop(404, {})).rejects.toThrow('answered 404');

  for (const node of cluster.nodes.filter((each) => each.status().nodeId === 'c')) await cluster.close(node);
  const refusal = { exitCode: 69, message: expect.stringContaining('c does not answer') };
  await expect(canStop(404, { nodeId })).rejects.toMatchObject(refusal);
});

it('--can-stop says that it may not ask, and blames no voter, if it may open no session', async () => {
  await using cluster = await InProcessCluster.start({ node: { auth: { rules: [{ who: 'ops', admin: true }] } } });
  const refusal = (): Promise<unknown> => canStop(503, { nodeId: 'a', endpoint: cluster.addressOf('a') }).catch(String);

  // A new cluster still writes some entries by itself.
  await expect.poll(refusal).toMatch(/"cannot tell whether a can stop: this command lacks permission[^;]*an operator"/);
});
