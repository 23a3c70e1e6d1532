// Takes the shipped manifests through their life on a real Kubernetes, while clients contend for locks:
// `npm run test:kubernetes -- --context NAME`. test/README.md has the options. Without a cluster this is an error, not a skip.
import { parseArgs } from 'node:util';
import { manifests } from './manifests.mjs';
import { requireContext } from './namespace.mjs';
import { trySidecar } from './sidecar-trial.mjs';
import { tryManifest } from './trial.mjs';

const usage = `usage: npm run test:kubernetes -- --context NAME [--only ${Object.keys(manifests)}] [--pods 8]
  [--image holdfast:local] [--embedded-image shop-embedded:local] [--autoscaled-image shop-autoscaled:local]
  [--worker-image worker:local]`;

const options = await readOptions().catch((error) => {
  console.error(`${error.message}\n${usage}`);
  process.exit(64);
});

const interrupt = new AbortController();
for (const name of ['SIGINT', 'SIGTERM']) process.on(name, () => interrupt.abort(new Error(`stopped by ${name}`)));

const failures = [];
for (const batch of batchesOf(options.names, options.pods)) {
  if (interrupt.signal.aborted) failures.push(`${batch.join(', ')}: not run`);
  else failures.push(...(await Promise.all(batch.map(run))).flat());
}
for (const failure of failures) say('FAILED', failure);
if (failures.length === 0) say('passed', options.names.join(', '));
process.exitCode = failures.length === 0 ? 0 : 1;

async function run(name) {
  const found = await (name === 'sidecar' ? trySidecar : tryManifest)({
    name,
    manifest: manifests[name],
    context: options.context,
    images: {
      'holdfast:local': options.image,
      'shop:local': options[`${name}-image`],
      'worker:local': options['worker-image'],
    },
    signal: interrupt.signal,
    say: (text) => say(name, text),
  });
  return found.map((failure) => `${name}: ${failure}`);
}

async function readOptions() {
  const { values } = parseArgs({
    options: {
      context: { type: 'string' },
      only: { type: 'string', default: Object.keys(manifests).join() },
      pods: { type: 'string', default: '8' },
      image: { type: 'string', default: 'holdfast:local' },
      'embedded-image': { type: 'string', default: 'shop-embedded:local' },
      'autoscaled-image': { type: 'string', default: 'shop-autoscaled:local' },
      'worker-image': { type: 'string', default: 'worker:local' },
    },
  });
  if (!values.context) {
    throw new Error('--context is required: this test deletes pods and volumes, so it never uses the current context');
  }
  const names = [...new Set(values.only.split(','))];
  const unknown = names.find((name) => !Object.hasOwn(manifests, name));
  if (unknown !== undefined) throw new Error(`--only: there is no manifest "${unknown}"`);
  if (!/^[1-9]\d*$/.test(values.pods)) throw new Error(`--pods: expected a number above 0, got "${values.pods}"`);
  await requireContext(values.context);
  return { ...values, names, pods: Number(values.pods) };
}

/** Groups of manifests that run side by side. One that needs more than `podsMax` runs alone. */
function batchesOf(names, podsMax) {
  const batches = [];
  const podsOf = (batch) => batch.reduce((sum, name) => sum + manifests[name].podsMax, 0);
  for (const name of names) {
    const batch = batches.find((each) => podsOf([...each, name]) <= podsMax);
    if (batch === undefined) batches.push([name]);
    else batch.push(name);
  }
  return batches;
}

function say(who, text) {
  console.log(`${(performance.now() / 1_000).toFixed(1).padStart(6)} s  ${who.padEnd(10)}  ${text}`);
}
