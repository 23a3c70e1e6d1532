/** The code that runs in a simulated process. */

export { layoutOf } from '../../../storage/directory/layout.ts';
export { LevelStore } from '../../../storage/level-store.ts';
export { WatermarkFile } from '../../../storage/log/watermark-file.ts';
