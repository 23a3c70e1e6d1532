import { parentPort, workerData } from 'node:worker_threads';
import type { LayerName, SeedOptions } from '../layers.ts';
import { checkSeed } from '../seed-search.ts';

// A worker thread of the seed search. It runs each seed that it receives, and sends the result.
const [layer, seedOptions]: readonly [LayerName, SeedOptions] = workerData;

parentPort?.on('message', async (seed: number) => parentPort?.postMessage(await checkSeed(layer, seed, seedOptions)));
