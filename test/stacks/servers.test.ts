import { expect, it } from 'vitest';
import { isFree } from '../support/ports.ts';
import { postgresServer, redisServer } from '../support/servers.ts';

for (const kind of [postgresServer, redisServer]) {
  it.skipIf(kind.missing)(`${kind.name} listens on its port from its start until it is closed`, async () => {
    await using server = await kind.start();
    expect(await isFree(server.port)).toBe(false);

    await server.close();

    expect(await isFree(server.port)).toBe(true);
  });
}
