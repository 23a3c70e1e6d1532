import type { Mutant } from '../mutant.ts';

const watermark = { tests: ['test/storage/log/watermark.test.ts'] };

/** Bugs that leave the watermark ahead of the log, or too far behind it. */
export const watermarkMutants: readonly Mutant[] = [
  {
    id: 'watermark-at-snapshot-kept',
    guard: 'the watermark falls before a snapshot replaces its entry',
    in: 'planInstall',
    find: 'Math.max(position.index, ends.base.index + 1)',
    plant: 'position.index + 1',
    killer: watermark,
  },
  {
    id: 'watermark-at-base-compared',
    guard: 'a watermark from before a snapshot at its index is no damage',
    in: 'compareWithMark',
    find: 'mark.index > bounds.base.index ?',
    plant: 'mark.index >= bounds.base.index ?',
    killer: watermark,
  },
  {
    id: 'watermark-write-skipped',
    guard: 'a change during a write of the watermark is in the next one',
    in: 'Watermark',
    find: '    await this.#file.write(this.#mark);\n',
    plant: '    this.#isQueued = true;\n    await this.#file.write(this.#mark);\n    this.#isQueued = false;\n',
    killer: watermark,
  },
  {
    id: 'watermark-timer-kept',
    guard: 'a timer of the watermark that has fired makes room for the next',
    in: 'Watermark',
    find: '    this.#timer = undefined;\n',
    plant: '',
    killer: watermark,
  },
  {
    id: 'watermark-files-left-open',
    guard: 'a watermark that cannot be created leaves no file open',
    in: 'WatermarkFile',
    find: '      await file.close();\n',
    plant: '',
    killer: watermark,
  },
];
