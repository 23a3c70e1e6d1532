import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { exportsOf } from './modules.mjs';
import { clustersOf } from './release-0.2.0.mjs';
import { releaseIn as formerReleaseIn } from './release-0.4.0.mjs';
import { tellAtLevel6 } from './story.mjs';
import { further } from './values-0.5.0.mjs';

/** This release has the modules of 0.4.0, and feature level 6. */
export async function releaseIn(root) {
  const release = await formerReleaseIn(root);
  const { Holdfast } = release.api;
  const presence = await exportsOf(join(root, 'dist/unbundled'), ['src/node/presence/messages']);
  return {
    ...release,
    level: 6,
    code: { ...release.code, ...presence },
    clusters: clustersOf(Holdfast, 17_450, tellAtLevel6),
    joined: (node, { nodeId, listen }) => (nodeId === 'd' ? waitOnce(Holdfast, node, listen) : undefined),
    further,
  };
}

/** Raises the level of the fleet. Then the member waits for a lock, so that the log records where its session lives. */
async function waitOnce(Holdfast, member, endpoint) {
  const client = await Holdfast.connect({ endpoints: [endpoint] });
  while ((await client.members()).length < 4) await setTimeout(200);
  await client.raiseLevel();
  const held = await client.acquireLock('awaited');
  const waiting = member.acquireLock('awaited');
  while ((await client.inspect('awaited')).queue.length === 0) await setTimeout(50);
  await held.release();
  await (await waiting).release();
  await client.close();
}
