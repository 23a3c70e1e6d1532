import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { PairsReport } from '../load-generator/messages.ts';
import { type Entry, entryOf, type TurnWorkload } from './contest.ts';
import { pairsEntry, rateFigures } from './pairs.ts';
import type { Round } from './round.ts';

const run = promisify(execFile);

const part = 'etcd-go';

/** Shows how much of etcd's rate in `pairs` is lost in its Node.js client. Both clients use the same servers. */
export const etcdGo: TurnWorkload = {
  name: part,
  about: "pairs of a client of each subject, in turns with etcd's own Go client; see bench/README.md",
  contests: (rounds, { widths }) =>
    widths.map((width) => ({
      name: `${width} at once`,
      stretch: 1,
      entries: rounds
        .filter(({ subject }) => width <= (subject.widthMax ?? width))
        .flatMap((round) => [
          pairsEntry(round, part, round.subject.places.includes('remote') ? 'remote' : 'leader', width),
          ...(round.subject.name === 'etcd' ? [goEntry(round, width)] : []),
        ]),
    })),
};

/** Its figures are those of a subject `etcd-go`. Each turn has a new process, which Go needs no warm-up for. */
const goEntry = (round: Round, callers: number): Entry =>
  entryOf<Pick<PairsReport, 'perSecond' | 'cpuShare'>>(
    { ...round, subject: { ...round.subject, name: part } },
    { part, point: `leader x ${callers}` },
    rateFigures,
    async ({ warmMs, windowMs }) => {
      const { adapter } = await round.deployment.at('leader');
      if (adapter.kind !== 'etcd') throw new Error(`expected a client of etcd, got one of ${adapter.kind}`);
      const program = join(adapter.packages, '../../.bench/etcd-go');
      if (!existsSync(program)) throw new Error(`there is no ${program}; bench/README.md says how to build it`);
      const load = [`-callers=${callers}`, `-warm=${warmMs}ms`, `-window=${windowMs}ms`];
      const { stdout } = await run(program, [`-endpoint=127.0.0.1:${adapter.port}`, ...load]);
      return JSON.parse(stdout);
    },
  );
