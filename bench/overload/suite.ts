import { count, counts, positives, someOf, toggle, word } from '../options.ts';
import { installedSubjects } from '../subjects/choice.ts';
import { chosenParts, type Suite } from '../suite.ts';
import { capacity } from './capacity.ts';
import { faultParts } from './faults.ts';
import { popular } from './popular.ts';
import { defaults, embeddedPlaces, hotKinds, type Settings } from './settings.ts';
import { sweep } from './sweep.ts';
import { steadySeconds } from './timeline.ts';

const parts = [...faultParts, popular, sweep, capacity];

/** ZooKeeper's JVM takes longer to reach its speed. */
const peersDefaults = { warmMs: 8_000 } as const;

export const overloadSuite: Suite<Settings> = {
  name: 'overload',
  about: 'calls with a timeout that arrive at a fixed rate, through a stall or beyond the capacity',
  parts,
  takesCompare: true,
  needsLinux: true,
  options: {
    peers: toggle('also etcd, ZooKeeper, Redlock and PostgreSQL, in stall, spike, sweep and capacity'),
    subjects: word('LIST', 'only some of the subjects, such as holdfast,etcd'),
    unpinned: toggle('servers and clients share all processors'),
    rounds: count('runs of each part but popular, each with a new cluster but in capacity'),
    warmMs: count('load before the capacity is measured; 8000 with --peers'),
    windowMs: count('the time in which the capacity is measured'),
    steadyMs: count('the most load that a subject gets to become steady in the part capacity'),
    warmPairs: count('the fewest pairs with which it is steady before that'),
    timeoutMs: count('the timeout of each call'),
    clients: count('clients of Holdfast'),
    manyClients: count('the same in stall-many'),
    places: someOf(embeddedPlaces, 'the nodes that have embedded callers'),
    shares: positives('the steady loads around a stall or spike, as parts of the capacity'),
    afterSeconds: count('for how long the load goes on after a stall or spike', steadySeconds),
    loads: positives('the steps of sweep, as multiples of the capacity'),
    stepSeconds: count('the time of each step'),
    kinds: someOf(hotKinds, 'the calls in popular'),
    roundTripsMs: counts('the round trips in popular'),
    rates: counts('calls a second in popular'),
  },
  defaults,
  defaultsFor: ({ peers }) => (peers === true ? peersDefaults : {}),
  measure: async (run, settings) => {
    const subjects = installedSubjects(run, settings, []);
    for (const part of chosenParts(run, parts)) await part.measure({ ...run, settings, subjects });
  },
};
