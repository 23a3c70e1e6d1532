import { join } from 'node:path';
import { exportsOf } from './modules.mjs';
import { clustersOf } from './release-0.2.0.mjs';
import { releaseIn as formerReleaseIn } from './release-0.9.0.mjs';
import { tellWithByteOrderMarks } from './story.mjs';

const write = { kind: 'write', register: 'kept', value: 'v', expected: undefined, session: 4, sequence: 300, mark: 7 };
const guarded = { kind: 'guarded', guard: { name: 'x', token: 5 }, request: write, session: 4, sequence: 300, mark: 7 };
const carried = { kind: 'release', name: 'x', token: 5, session: 4, sequence: 301, mark: 7 };

/** This release has the modules and the feature level of 0.9.0. A single node writes time marks, and a write can carry a release. */
export async function releaseIn(root) {
  const { further, ...release } = await formerReleaseIn(root);
  const { layoutOf, readTimeMark } = await exportsOf(join(root, 'dist/unbundled'), ['storage/directory/layout', 'storage/time-mark-file']);
  return {
    ...release,
    clusters: clustersOf(release.api.Holdfast, 17_500, tellWithByteOrderMarks),
    timeMarkOf: (dataDir, incarnation) => readTimeMark(layoutOf(dataDir), incarnation),
    further: {
      ...further,
      clientMessages: [...further.clientMessages, { kind: 'submit', request: carried, carriedBy: guarded.sequence }],
      carrying: [{ command: { kind: 'close', session: 3 } }, { command: guarded, carries: carried }],
    },
  };
}
