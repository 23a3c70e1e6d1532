// The program of the worker thread that `ThreadHost` starts.
import { parentPort, workerData } from 'node:worker_threads';
import { otherPackageVersion } from '../../../gateway/index.ts';
import { contractVersion, type ThreadTask } from '../link/contract.ts';
import { ThreadProgram } from './thread-program.ts';

const task: ThreadTask = workerData;
if (parentPort === null) throw new Error('this program runs only in a thread that Holdfast has started');
if (task.version !== contractVersion) throw new Error(otherPackageVersion);
new ThreadProgram(task, parentPort).start();
