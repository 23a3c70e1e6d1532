import { count, positive } from '../options.ts';
import { CommandProcess } from '../processes/command-process.ts';
import { peerPackagesOf } from '../subjects/peers.ts';
import { attempt, chosenParts, type Part, type Run, type Suite } from '../suite.ts';
import { orderIn } from '../turns.ts';
import type { PartAnswers, PartCommands, PartName, PartSettings } from './messages.ts';

interface Settings {
  readonly rounds: number;
  readonly warmRounds: number;
  readonly scale: number;
}

interface CrowdPart extends Part {
  readonly name: PartName;
  readonly needsDrivers?: boolean;
}

const database = { isOnlyByName: true, needsDrivers: true } as const;

const parts: readonly CrowdPart[] = [
  { name: 'flight', about: 'joining a single flight for which many wait' },
  { name: 'timeout', about: 'a timeout at a semaphore with many holders' },
  { name: 'list', about: 'the list of a client that may see few of many locks' },
  { name: 'owners', about: 'long queues of owners, with the search for deadlocks' },
  { name: 'sessions', about: 'commands and the dashboard with many sessions' },
  { name: 'postgresql', about: 'fences in PostgreSQL with many names and callers', ...database },
  { name: 'mariadb', about: 'the same in MariaDB', ...database },
];

/** Building a crowd, or a sample of a slow checkout, can take minutes. */
const workMsMax = 600_000;

export const crowdsSuite: Suite<Settings> = {
  name: 'crowds',
  about: 'the processor time of calls in a crowd, as a multiple of their usual time',
  parts,
  takesCompare: true,
  needsLinux: true,
  options: {
    rounds: count('samples of each figure'),
    warmRounds: count('rounds at the start that do not count', 0),
    scale: positive('the factor for the size of each crowd'),
  },
  defaults: { rounds: 5, warmRounds: 2, scale: 1 },
  measure: async (run, settings) => {
    for (const part of chosenParts(run, parts)) await attempt(run, part.name, () => measure(run, part, settings));
  },
};

async function measure(run: Run, part: CrowdPart, { rounds, warmRounds, scale }: Settings): Promise<void> {
  run.say(`starting ${part.name}`);
  await using cleanUp = new AsyncDisposableStack();
  const packages = part.needsDrivers === true ? peerPackagesOf(run.root) : '';
  const subjects = [];
  for (const [subject, root] of Object.entries({ holdfast: run.root, other: run.otherRoot })) {
    if (root === undefined) continue;
    const settings: PartSettings = { part: part.name, root, packages, folder: run.folder, scale };
    const child = new CommandProcess<PartCommands, PartAnswers>(subject, new URL('main.ts', import.meta.url), settings);
    cleanUp.defer(() => child.kill());
    await child.ready();
    cleanUp.defer(async () => void (await child.ask('close', {})));
    subjects.push({ subject, child, ...(await child.ask('open', {}, workMsMax)) });
  }
  for (let turn = 0; turn < warmRounds + rounds; turn += 1) {
    const round = turn - warmRounds;
    for (const { subject, child, rows } of orderIn(subjects, turn)) {
      for (const [row, { name, sides }] of rows.entries()) {
        const us: [number, number] = [0, 0];
        for (const side of orderIn([0, 1] as const, turn)) {
          us[side] = (await child.ask('time', { row, side }, workMsMax)).us;
        }
        if (round < 0) continue;
        const sample = { subject, part: part.name, point: name, round };
        run.figures.add({ ...sample, figure: sides[0], unit: 'us', value: us[0] });
        run.figures.add({ ...sample, figure: sides[1], unit: 'us', value: us[1] });
        run.figures.add({ ...sample, figure: 'ratio', unit: '', value: us[1] / us[0] });
      }
    }
  }
}
