// Runs the workers of deploy/sidecar/pod.yaml in a namespace of their own, and deletes a pod during its job.
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { faultsOfStop, hasJustBegun, overlapsIn, stepsIn } from '../sidecar/worker-logs.mjs';
import { manifests } from './manifests.mjs';
import { Namespace } from './namespace.mjs';
import { WorkingCopy } from './working-copy.mjs';

/** Covers several jobs. */
const timeoutMs = 180_000;

/** Resolves with the failures, like `tryManifest`. */
export async function trySidecar({ name, manifest, context, images, signal, say }) {
  const copy = new WorkingCopy(manifests.serve, images);
  copy.add(manifest.path);
  const namespace = new Namespace({ context, purpose: name, directory: copy.directory, signal });
  const failures = [];
  let isCreated = false;
  try {
    await namespace.create();
    isCreated = true;
    say(`${manifest.path} in the namespace ${namespace.name}`);
    await namespace.kubectl(['apply', '-f', manifests.serve.path, '-f', manifest.path]);
    await namespace.kubectl(['rollout', 'status', 'deployment/worker', '--timeout=5m']);
    say('both pods are ready');
    failures.push(...(await deleteHolder(namespace, say)));
  } catch (error) {
    failures.push((signal.reason ?? error).message);
  }
  if (isCreated && failures.length > 0 && !signal.aborted) await showPods(namespace, say);
  if (isCreated) await namespace.remove().catch((error) => failures.push(error.message));
  copy.remove();
  return failures;
}

async function deleteHolder(namespace, say) {
  const logArgs = (pod) => ['logs', pod, '-c', 'worker', '--timestamps'];
  const logOf = (pod) => namespace.kubectl(logArgs(pod));
  const pods = async () => (await namespace.pods(['worker'])).filter(({ isReady }) => isReady).map(({ name }) => name);
  const first = await pods();
  const holder = await until('the begin of a job', async () => {
    const logs = await Promise.all(first.map(logOf));
    return first.find((_, at) => hasJustBegun(logs[at]));
  });

  // The log ends with the pod, so it is read meanwhile.
  const followed = text(namespace.spawn([...logArgs(holder), '--follow']).stdout);
  const deletedAt = performance.now();
  await namespace.kubectl(['delete', 'pod', holder]);
  const seconds = (performance.now() - deletedAt) / 1_000;
  const log = await followed;
  const steps = stepsIn(log);
  const stepsAfter = steps.filter(({ isStopping }) => isStopping).length;
  say(`deletion of ${holder}: ${stepsAfter} steps after the signal, gone after ${seconds.toFixed(1)} s`);

  const others = await until('the next job', async () => {
    const logs = await Promise.all((await pods()).map(logOf));
    return logs.flatMap(stepsIn).some(({ token }) => token > steps.at(-1)?.token) ? logs : undefined;
  });
  say('another pod has begun the next job');
  return [
    [log, ...others].some((each) => each.includes('No such file')) && 'a worker ran without its sidecar',
    ...faultsOfStop(log),
    ...overlapsIn([log, ...others]),
  ].filter(Boolean);
}

async function until(what, probe) {
  const giveUpAt = performance.now() + timeoutMs;
  for (;;) {
    const found = await probe();
    if (found !== undefined) return found;
    if (performance.now() > giveUpAt) throw new Error(`waited ${timeoutMs / 1_000} s in vain for ${what}`);
    await pause(250);
  }
}

async function showPods(namespace, say) {
  for (const args of [
    ['get', 'pods', '-o', 'wide'],
    ['get', 'events', '--field-selector', 'type=Warning'],
    ['logs', '-l', 'app=worker', '--all-containers', '--prefix', '--tail=20', '--ignore-errors'],
  ]) {
    say(`kubectl ${args.join(' ')}\n${await namespace.kubectl(args).catch((error) => error.message)}`);
  }
}
