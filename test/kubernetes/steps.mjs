// What happens to a cluster, in this order. Each step begins with all pods ready, and ends when they are so again.
import { blocksOf } from './manual.mjs';

/** A `planned` step may lose no lock. In an `outage`, no majority runs for some time. A `fault` leaves one. */
export const steps = [
  { title: 'first start', kind: 'planned', act: firstStart },
  { title: 'rollout', kind: 'planned', act: rollout },
  { title: 'eviction', kind: 'planned', act: eviction },
  { title: 'forced deletion', kind: 'fault', act: forcedDeletion },
  { title: 'lost volume', kind: 'fault', act: lostVolume },
  { title: 'deletion of all pods', kind: 'outage', act: deletionOfAll },
  { title: 'restore', kind: 'outage', act: restore },
  { title: 'rollout after the restore', kind: 'planned', act: (cluster) => rollout(cluster, applyToOnePodFirst) },
];

async function firstStart(cluster) {
  await cluster.apply();
  await cluster.ready();
  await cluster.clients.start(cluster.namespace, cluster.manifest);
}

/** The change that the manual asks for after a first start and after a restore. The application is updated with it. */
async function rollout(cluster, apply = applyToAll) {
  const { deployment, running } = cluster.manifest;
  const former = await cluster.pods();
  cluster.copy.set(running);
  await apply(cluster, blocksOf('### Changing the pods', cluster.manifest, 'docs/deployment.md'));
  if (deployment) await cluster.namespace.kubectl(['rollout', 'restart', `deployment/${deployment}`]);
  await cluster.rolledOut();
  await cluster.ready(former);
}

async function applyToAll(cluster, [check]) {
  await cluster.namespace.paste(check);
  await cluster.apply();
}

async function applyToOnePodFirst(cluster, [check, pauseRestarts, resumeRestarts]) {
  const { namespace, manifest } = cluster;
  const first = (await cluster.pods()).find(({ name }) => name === `${manifest.nodes}-0`);
  await namespace.paste(pauseRestarts);
  await cluster.apply();
  await namespace.kubectl(['delete', 'pod', first.name]);
  await cluster.ready([first]);
  await namespace.paste(check);
  await namespace.paste(resumeRestarts);
}

async function eviction(cluster) {
  const { namespace, manifest } = cluster;
  for (const victim of await victimsIn(cluster)) {
    const other = (await cluster.pods()).find(({ app, name }) => app === victim.app && name !== victim.name);
    await cluster.until(`the budget to allow the eviction of ${victim.name}`, () => namespace.evict(victim.name));
    if (victim.app === manifest.nodes && (await namespace.evict(other.name, { isDryRun: true }))) {
      throw new Error(`the budget allows the eviction of ${other.name} together with ${victim.name}`);
    }
    await cluster.ready([victim]);
  }
}

async function forcedDeletion(cluster) {
  const victims = await victimsIn(cluster);
  await cluster.namespace.kubectl(['delete', 'pod', ...victims.map(({ name }) => name), '--force', '--grace-period=0']);
  await cluster.ready(victims);
}

async function lostVolume(cluster) {
  const { namespace, manifest } = cluster;
  const claim = () => namespace.kubectl(['get', 'pvc', `data-${manifest.nodes}-2`, '-o', 'jsonpath={.metadata.uid}']);
  const formerClaim = await claim();
  const former = (await cluster.pods()).filter(({ name }) => name === `${manifest.nodes}-2`);
  for (const block of blocksOf('## A disk is lost', manifest)) await namespace.paste(block);
  await cluster.ready(former);
  if ((await claim()) === formerClaim) throw new Error('the pod still has its former volume');
}

async function deletionOfAll(cluster) {
  const former = await cluster.pods();
  await cluster.namespace.kubectl(['delete', 'pod', '-l', `app in (${cluster.apps})`, '--wait=false']);
  await cluster.ready(former);
}

/** Loses two of the three volumes, and follows the manual from there. */
async function restore(cluster) {
  const { namespace, manifest } = cluster;
  const lost = [1, 2].map((ordinal) => `${manifest.nodes}-${ordinal}`);
  const former = (await cluster.pods()).filter(({ name }) => lost.includes(name));
  await namespace.kubectl(['delete', 'pvc', ...lost.map((name) => `data-${name}`), '--wait=false']);
  await namespace.kubectl(['delete', 'pod', ...lost, '--wait=false']);
  await cluster.running(former);

  const stopped = await cluster.pods();
  // This takes effect in the block that applies the manifest.
  cluster.copy.set(manifest.restoring);
  for (const block of blocksOf('## The majority is lost', manifest)) await namespace.paste(block);
  await cluster.ready(stopped);
}

/** One pod of the StatefulSet and one of the Deployment, if there is one. The leader is among them. */
async function victimsIn(cluster) {
  const leader = (await cluster.whole()).members.find(({ role }) => role === 'leader').id;
  const pods = await cluster.pods();
  return cluster.apps
    .map((name) => pods.filter(({ app }) => app === name))
    .map((group) => group.find(({ name }) => name === leader) ?? group[0]);
}
