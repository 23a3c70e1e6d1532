/** What a simulation can reach. A test fails if its seeds together miss one of these. */
export const features = [
  'append',
  'new term or vote',
  'truncation',
  'compaction',
  'checkpoint',
  'snapshot that keeps a suffix',
  'snapshot beyond the log',
  'snapshot that replaces entries',
  'snapshot at the index of the watermark',
  'snapshot abandoned',
  'migration by raiseLevel',
  'migration by open',
  'migration postponed',
  'segment added',
  'sparse segment added',
  'segment removed',
  'watermark written by its timer',
  'orderly stop',
  'kill',
  'power loss',
  'power loss with sectors of 512 bytes',
  'power loss with sectors of 4096 bytes',
  'power loss after a kill',
  'crash during open',
  'crash during two opens in a row',
  'crash during form',
  'crash during a migration',
  'sector lost',
  'sector kept',
  'sector kept after a lost one',
  'sector written in part',
  'sector scrambled',
  'file size lost',
  'file size kept without its data',
  'name lost',
  'name kept after a lost one',
  'unacknowledged write found',
  'unacknowledged write gone',
  'unacknowledged checkpoint found',
  'unacknowledged checkpoint gone',
  'torn frame erased',
  'torn batch of LevelDB dropped',
  'unfinished form moved aside',
  'unfinished segments removed',
  'log in LevelDB removed by open',
  'unused table removed by open',
  'scrambled sector detected',
] as const;

export type Feature = (typeof features)[number];

/** How often each feature was reached. */
export class Counts {
  readonly #counts = new Map<Feature, number>(features.map((feature) => [feature, 0]));

  add(feature: Feature): void {
    this.#counts.set(feature, (this.#counts.get(feature) ?? 0) + 1);
  }

  get entries(): readonly (readonly [Feature, number])[] {
    return [...this.#counts];
  }

  get missed(): readonly Feature[] {
    return features.filter((feature) => this.#counts.get(feature) === 0);
  }

  toString(): string {
    return [...this.#counts].map(([feature, count]) => `${String(count).padStart(8)}  ${feature}`).join('\n');
  }
}
