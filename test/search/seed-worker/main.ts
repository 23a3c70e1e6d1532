// Runs each seed that it receives, and sends the outcome. An error ends it. Arguments: the layer, and its options as JSON.
import { flushCompileCache } from 'node:module';
import type { SeedOptions } from '../../sim/layer.ts';
import { layers } from '../layers.ts';
import type { SeedOutcome } from '../run-seeds.ts';

const [name, json = '{}'] = process.argv.slice(2);
const options: SeedOptions = JSON.parse(json);
const layer = layers.find((each) => each.name === name);
if (layer === undefined) throw new RangeError(`there is no layer ${name}`);

// Node.js would write it at the exit, but a worker is killed.
flushCompileCache();

process.on('message', async (seed: number) => {
  const { counts, failure, hash } = await layer.run(seed, options);
  const failures = failure === undefined ? [] : [`violates ${failure.message}`];
  const runsTwice = failure !== undefined || seed % 100 === 0;
  if (runsTwice && (await layer.run(seed, options)).hash !== hash)
    failures.push('is not deterministic: its second run had another hash');
  process.send?.({ counts, failures } satisfies SeedOutcome);
});
