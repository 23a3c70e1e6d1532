import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { type FleetProvider, Holdfast } from '../../../../src/index.ts';
import { systemClock } from '../../../../src/platform/index.ts';
import { Authority } from '../../../support/authority.ts';
import { type TemporaryDirectory, temporaryDirectory } from '../../../support/directory.ts';
import { freePorts } from '../../../support/ports.ts';
import { pollMsMax } from '../../../support/waiting.ts';

const names = ['a', 'b', 'c'];
const day = 86_400_000;
const quiet = (): void => {};
const logger = { debug: quiet, info: quiet, warn: quiet, error: quiet };

describe("a process with join: 'auto' has the checks and calls of a node", () => {
  let authority: Authority;
  let directory: TemporaryDirectory;
  let health: Record<string, string>;
  let providers: FleetProvider[] = [];
  const issue = (nodeId: string, days: number) =>
    authority.issue(
      nodeId,
      { days, names: [`URI:holdfast:node:${nodeId}`, 'IP:127.0.0.1'] },
      join(directory.path, nodeId),
    );

  /** The names of the checks of `/readyz` that fail. */
  async function failing(nodeId: string): Promise<readonly string[]> {
    const answer = await fetch(`http://${health[nodeId]}/readyz`);
    const { checks } = (await answer.json()) as { checks: { name: string; ok: boolean }[] };
    return checks.filter(({ ok }) => !ok).map(({ name }) => name);
  }

  beforeAll(async () => {
    authority = new Authority();
    directory = temporaryDirectory();
    const ports = await freePorts(6);
    const at = (offset: number) => Object.fromEntries(names.map((id, n) => [id, `127.0.0.1:${ports[offset + n]}`]));
    const founders = at(0);
    health = at(3);
    providers = await Promise.all(
      names.map((nodeId) =>
        Holdfast.open({
          readyTimeout: 50_000,
          join: 'auto',
          nodeId,
          founders,
          logger,
          listen: founders[nodeId] ?? '',
          healthListen: health[nodeId],
          dataDir: join(directory.path, `data-${nodeId}`),
          // A reload closes the connections of peers whose certificates have expired.
          tls: issue(nodeId, nodeId === 'a' ? 1 : 10).directory,
        }),
      ),
    );
    for (const nodeId of names) await vi.waitFor(async () => expect(await failing(nodeId)).toEqual([]), pollMsMax);
  });

  afterEach(() => void vi.restoreAllMocks());

  afterAll(async () => {
    await Promise.all(providers.map((provider) => provider.close()));
    directory.remove();
    authority.remove();
  });

  it('is not ready with an expired certificate, until it reloads a new one', async () => {
    vi.spyOn(systemClock, 'wall').mockImplementation(() => Date.now() + 2 * day);
    const before = await failing('a');

    issue('a', 10);
    await providers[0]?.reload();

    expect(before).toEqual(['certificate']);
    await expect.poll(() => failing('a')).toEqual([]);
  });
});
