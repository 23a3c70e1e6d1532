// Runs each seed that it receives in the simulator that its argument names, and sends the outcome. An error ends it.

import { simulators } from '../simulators.ts';

const simulator = simulators.find(({ name }) => name === process.argv[2]);
if (simulator === undefined) throw new RangeError(`there is no simulator ${process.argv[2]}`);

process.on('message', async (seed: number) => process.send?.(await simulator.run(seed)));
