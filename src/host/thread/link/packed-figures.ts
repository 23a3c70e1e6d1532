import type { ClusterFigures, Histogram, HistogramCounts, HostFigures, NodeFigures } from '../../../metrics/index.ts';

type Figures = NodeFigures & HostFigures;
type MemberFigures = NonNullable<NodeFigures['member']>;

export const histogramNames = ['diskWrites', 'loopDelays', 'applicationDelays'] as const;

export type HistogramName = (typeof histogramNames)[number];

/** The figures of a node as plain data, for another thread. */
export interface PackedFigures extends Omit<Figures, 'member' | 'loopDelays' | 'applicationLoop'> {
  readonly counts: readonly (readonly [HistogramName, HistogramCounts])[];
  readonly blockedMs: number;
  readonly member:
    | (Omit<MemberFigures, 'diskWrites' | 'cluster'> & {
        readonly cluster: Omit<ClusterFigures, 'oldestWaitMs'> & { readonly oldestWaitMs: number };
      })
    | undefined;
}

export const histogramsIn = (figures: Figures): Readonly<Record<HistogramName, Histogram | undefined>> => ({
  diskWrites: figures.member?.diskWrites,
  loopDelays: figures.loopDelays,
  applicationDelays: figures.applicationLoop?.delays,
});

export function packFigures(figures: Figures): PackedFigures {
  const { member, loopDelays: _, applicationLoop, ...rest } = figures;
  const histograms = histogramsIn(figures);
  return {
    ...rest,
    counts: histogramNames.flatMap((name) => (histograms[name] ? [[name, histograms[name].counts] as const] : [])),
    blockedMs: applicationLoop?.blockedMs ?? 0,
    member: member && packMember(member),
  };
}

const packMember = ({ diskWrites: _, cluster, ...rest }: MemberFigures): PackedFigures['member'] => ({
  ...rest,
  cluster: { ...cluster, oldestWaitMs: cluster.oldestWaitMs() },
});

/** `copies` get the counts. They stay the same objects, because exporters listen to them. */
export function unpackFigures(given: PackedFigures, copies: Readonly<Record<HistogramName, Histogram>>): Figures {
  const { member, counts, blockedMs, ...rest } = given;
  for (const [name, each] of counts) copies[name].counts = each;
  return {
    ...rest,
    loopDelays: copies.loopDelays,
    applicationLoop: { delays: copies.applicationDelays, blockedMs },
    member: member && {
      ...member,
      diskWrites: copies.diskWrites,
      cluster: { ...member.cluster, oldestWaitMs: () => member.cluster.oldestWaitMs },
    },
  };
}
