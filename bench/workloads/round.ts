import type { Figures, Metric } from '../figures.ts';
import type { Deployment } from '../subjects/deployment.ts';
import type { Subject } from '../subjects/subject.ts';
import type { Part } from '../suite.ts';
import type { LoadSettings } from './settings.ts';

/** One subject in one round: what a workload works on, and where its figures go. */
export interface Round {
  readonly subject: Subject;
  readonly deployment: Deployment;
  readonly settings: LoadSettings;
  readonly figures: Figures;
  readonly round: number;
  /** On the disk that the service writes to. */
  readonly folder: string;
  /** Prints a line of progress. */
  readonly say: (line: string) => void;
}

/** A kind of load. Rounds of all subjects take turns. */
export interface Workload extends Part {
  run(round: Round): Promise<void>;
}

/** Adds a sample of `metric` to the figures of this round. */
export const note = ({ figures, subject, round }: Round, metric: Metric, value: number): void =>
  figures.add({ ...metric, subject: subject.name, round, value });
