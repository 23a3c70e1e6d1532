import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { hotSpotsTable } from '../load-generator/hot-spots.ts';
import type { LoadProcess } from '../processes/load-process.ts';
import { contendedLoad } from './contended.ts';
import { type Load, runLoad } from './load.ts';
import type { Round, Workload } from './round.ts';

/** Pairs at once, unless `--widths` names one number. */
const widthDefault = 256;

/** An idle node works so little that a profile needs this many windows. */
const windowsIdle = 10;

/** Where the processor's time goes in each node. The profiler itself costs some: its figures are parts, no times. */
export const profiles: readonly Workload[] = [
  profileOf('profile', 'pairs at leader and follower', async (round) => {
    const { widths } = round.settings;
    const width = widths.length === 1 ? (widths[0] ?? widthDefault) : widthDefault;
    for (const place of ['leader', 'follower'] as const) {
      const workers = new Map([[await round.deployment.at(place), width]]);
      await profileLoad(round, `${place}-x${width}`, { workers, naming: 'distinct', name: 'bench/profile' });
    }
  }),
  profileOf('profile-contended', 'one lock with many waiters', async (round) => {
    for (const waiters of round.settings.crowds) {
      await profileLoad(round, `contended-x${waiters}`, contendedLoad(round, waiters, 'contended'));
    }
  }),
  profileOf('profile-idle', 'a cluster that nobody uses', (round) =>
    profileNodes(round, { title: 'idle' }, () => pause(round.settings.windowMs * windowsIdle)),
  ),
];

function profileOf(name: string, subject: string, run: (round: Round) => Promise<void>): Workload {
  return {
    name,
    about: `CPU profiles of ${subject}, into .bench/profiles`,
    run: async (round) => {
      if (round.subject.root !== undefined && round.round === 0) await run(round);
    },
  };
}

async function profileLoad(round: Round, title: string, load: Load): Promise<void> {
  // The first run lets V8 compile.
  await runLoad(round, load);
  await profileNodes(round, { title, load }, () => runLoad(round, load));
}

async function profileNodes(
  round: Round,
  { title, load }: { readonly title: string; readonly load?: Load },
  during: () => Promise<unknown>,
): Promise<void> {
  const { deployment } = round;
  const leader = await deployment.at('leader');
  await Promise.all(deployment.three.map((each) => each.ask('profile', {})));
  await during();
  for (const each of deployment.three) {
    const role = each === leader ? 'leader' : 'follower';
    await report(
      round,
      each,
      `${title}-${each.name}-${role}${load?.workers.has(each) === true ? '-with-the-load' : ''}`,
    );
  }
}

/** Ends the profile of a process, and shows its most expensive functions. */
async function report({ subject, say }: Round, generator: LoadProcess, title: string): Promise<void> {
  const folder = join(subject.root ?? '.', '.bench/profiles');
  await mkdir(folder, { recursive: true });
  const path = join(folder, `${title}.cpuprofile`);
  const { hotSpots } = await generator.ask('profiled', { path });
  say(`\n${hotSpotsTable(title, hotSpots)}\n${path}`);
}
