import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { temporaryDirectory } from '../support/directory.ts';
import { freePorts } from '../support/ports.ts';
import { Subprocess } from '../support/subprocess.ts';

const holdfast = new URL('../../dist/src/index.js', import.meta.url).href;

/**
 * As PM2 in cluster mode: two workers run the same program. Each reports the state of its node, and runs until it is
 * stopped.
 */
const program = (options: string): string => `
import cluster from 'node:cluster';
import { Holdfast } from ${JSON.stringify(holdfast)};
if (cluster.isPrimary) {
  const reports = [];
  for (const id of ['a', 'b']) {
    cluster.fork({ ID: id }).on('message', (text) => {
      reports.push(text);
      // The primary ends after its workers, so that nothing writes to the folder while the test removes it.
      if (reports.length === 2) process.send(reports, () => Object.values(cluster.workers).forEach((w) => w.process.kill('SIGKILL')));
    });
  }
} else {
  const id = process.env.ID;
  Holdfast.open({ dataDir: process.argv[2] + '/' + id, ${options} })
    .then(() => process.send('open'), (error) => process.send(error.code + ': ' + error.message));
}
`;

it.each(['listen', 'healthListen'])(
  'only one of two node:cluster workers can bind the address of %s',
  async (option) => {
    const folder = temporaryDirectory({ removedBy: onTestFinished }).path;
    const [port = 0] = await freePorts(1);
    const file = join(folder, 'program.mjs');
    writeFileSync(file, program(`${option}: '127.0.0.1:${port}'`));
    await using primary = new Subprocess([file, folder], { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });

    const [report] = await once(primary.child, 'message');
    await primary.end();

    expect([...report].sort()).toEqual([expect.stringContaining(`${port}`), 'open']);
  },
);
