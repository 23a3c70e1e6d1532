export const subjectNames = ['served', 'embedded', 'etcd', 'zookeeper'] as const;

export type SubjectName = (typeof subjectNames)[number];

/** Faults of one node. */
export const nodeFaults = [
  'low-disk',
  'slow-disk',
  'hanging-disk',
  'throttled',
  'loss',
  'delay',
  'no-outgoing',
  'no-incoming',
  'crash-loop',
  'full-pool',
] as const;

/** Cases in which all nodes are alike. */
export const clusterFaults = ['slow-disks', 'saturated', 'none'] as const;

export type FaultName = (typeof nodeFaults)[number] | (typeof clusterFaults)[number];

/** The slowest pair is reported from this time after the onset. */
export const settleMs = 15_000;

export interface Sizes {
  readonly seconds: number;
  /** The mean pause between two pairs of a client. */
  readonly pauseMs: number;
  readonly diskMs: number;
  readonly delayMs: number;
  /** Of `saturated`: the percent of a processor that all nodes and busy loops share, and the number of the loops. */
  readonly quota: number;
  readonly loops: number;
}

export interface Case {
  readonly name: string;
  readonly subject: SubjectName;
  readonly fault: FaultName;
  readonly place: 'leader' | 'follower' | 'all';
  /** The built checkout that is measured. For other services, the one that has their clients. */
  readonly root: string;
}

/** The argument of the process that runs a case. */
export interface CaseSettings extends Case, Sizes {
  readonly folder: string;
  /** The name of the control group that the case may create. */
  readonly group: string;
  readonly logFile: string;
}

/** The cells of a row of the result, by their headings. */
export type Row = Readonly<Record<string, string>>;

export const isHoldfast = (subject: SubjectName): boolean => subject === 'served' || subject === 'embedded';
