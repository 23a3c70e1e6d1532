import { expect, it } from 'vitest';
import { Holdfast } from '../../src/index.ts';
import { Crew } from '../api/partitions/crew.ts';
import { temporaryDirectory } from '../support/directory.ts';

it('partitions and single flight need acquire and inspect for their prefix, and nothing else', async () => {
  using directory = temporaryDirectory();
  const auth = { rules: [{ who: '*', acquire: ['app/*', 'blind/*'], inspect: ['app/*', 'seen/*'] }] };
  await using node = await Holdfast.open({ dataDir: directory.path, listen: '127.0.0.1:0', auth, insecure: true });
  await using client = await Holdfast.connect({ endpoints: node.status().members.map(({ address }) => address) });
  const never = (): never => expect.fail('the work runs');

  for (const name of ['blind/x', 'seen/x', 'other']) {
    const denied = { code: 'PERMISSION_DENIED' };
    await expect(client.singleFlight(name, never)).rejects.toMatchObject(denied);
    await expect(client.createPartitions(name, 2).run({ own: never })).rejects.toMatchObject(denied);
  }
  expect((await node.list()).locks).toEqual([]);
  expect(await client.singleFlight('app/x', () => 1)).toEqual({ ran: true, value: 1 });
  const crew = new Crew('app/p', 2);
  void crew.join('w', client);
  await expect.poll(() => crew.isBalanced('w')).toBe(true);
  await crew.leave('w');
});
