import { alternate } from '../alternation/run.ts';
import { count, counts, someOf, toggle, UsageError, word } from '../options.ts';
import { type Feature, features } from '../subjects/feature.ts';
import { holdfast } from '../subjects/holdfast.ts';
import { peersOf } from '../subjects/peers.ts';
import type { Subject } from '../subjects/subject.ts';
import { chosenParts, type Run, type Suite } from '../suite.ts';
import { workloads } from '../workloads/catalogue.ts';
import { defaultSettings, type LoadSettings } from '../workloads/settings.ts';
import { runRounds } from './rounds.ts';

interface Settings extends LoadSettings {
  readonly peers: boolean;
  readonly features: readonly Feature[];
  readonly with: readonly Feature[];
  /** Which names exist depends on the other settings. */
  readonly subjects: string | undefined;
  readonly alternate: boolean;
}

/** Equal revisions differ in the same direction in all these rounds in only one figure of sixteen. */
const compareDefaults = { rounds: 5 } as const;

/** Resolves a difference of about 3 %. */
const alternationDefaults = { windowMs: 20_000, widths: [1], crowds: [64] } as const;

/** A service waits while the others are measured. V8 then discards compiled code and shrinks the heap. */
const peersDefaults = { warmMs: 5_000 } as const;

export const locksSuite: Suite<Settings> = {
  name: 'locks',
  about: 'latency, throughput and failover of three embedded nodes, and of other lock services',
  parts: workloads,
  takesCompare: true,
  needsLinux: false,
  options: {
    peers: toggle('also Holdfast with threads, and each other lock service that is installed'),
    features: someOf(features, 'also a cluster with each of these'),
    with: someOf(features, 'every cluster of Holdfast has all of these'),
    subjects: word('LIST', 'only some of the subjects, such as holdfast,holdfast-thread,etcd'),
    alternate: toggle('turns a change on and off every 100 ms, or moves the load between two subjects'),
    rounds: count('samples of each figure; 5 with --compare'),
    windowMs: count('the time of a sample; 20000 with --alternate'),
    warmMs: count('load that does not count, for each sample; 5000 with --peers'),
    turnMs: count('the window of a turn in pairs; three times that in contended and hand-off'),
    steadyMs: count('the most load that a subject gets to become steady; 0 skips that', 0),
    warmPairs: count('pairs after the start of each subject; with turns, the fewest with which it is steady'),
    widths: counts('pairs at once; 1 with --alternate'),
    crowds: counts('waiters for one lock; 64 with --alternate'),
    places: someOf(defaultSettings.places, 'where pairs come from'),
    kills: count('leaders that failover kills, in all rounds together'),
  },
  defaults: { ...defaultSettings, peers: false, features: [], with: [], subjects: undefined, alternate: false },
  defaultsFor: (given) => ({
    ...(given.compare === undefined ? {} : compareDefaults),
    ...(given.alternate === true ? alternationDefaults : {}),
    ...(given.peers === true ? peersDefaults : {}),
  }),
  measure: async (run, settings) => {
    const subjects = chosenSubjects(run, settings);
    if (settings.alternate) await measureAlternately(run, subjects, settings);
    else await runRounds(run, { subjects, workloads: chosenParts(run, workloads), settings });
  },
};

function chosenSubjects({ root, otherRoot }: Run, settings: Settings): readonly Subject[] {
  const all = [
    holdfast('holdfast', root, settings.with),
    ...(otherRoot === undefined ? [] : [holdfast('other', otherRoot, settings.with)]),
    ...settings.features.map((feature) => holdfast(`with ${feature}`, root, [...settings.with, feature])),
    ...(settings.peers ? [holdfast('holdfast-thread', root, [...settings.with, 'thread']), ...peersOf(root)] : []),
  ];
  if (settings.subjects === undefined) return all;
  const known = all.map(({ name }) => name);
  const names = someOf(known, 'subjects').read(settings.subjects, '--subjects');
  return names.flatMap((name) => all.filter((subject) => subject.name === name));
}

async function measureAlternately(run: Run, [on, off, ...more]: readonly Subject[], settings: Settings): Promise<void> {
  const { only: loads = ['pairs'], folder, say } = run;
  if (on === undefined || more.length > 0)
    throw new UsageError('--alternate takes two subjects at most; use --subjects');
  if (loads.some((load) => load !== 'pairs' && load !== 'contended')) {
    throw new UsageError('--alternate measures only pairs and contended');
  }
  run.print(await alternate({ subjects: off === undefined ? [on] : [on, off], settings, loads, folder, say }));
}
