// Runs `thread.mjs` in a worker thread of a worker of `node:cluster`.
import cluster from 'node:cluster';
import { Worker } from 'node:worker_threads';

if (cluster.isPrimary) {
  cluster.fork().on('exit', (code) => {
    process.exitCode = code ?? 1;
  });
} else {
  new Worker(new URL('thread.mjs', import.meta.url)).on('exit', () => cluster.worker.disconnect());
}
