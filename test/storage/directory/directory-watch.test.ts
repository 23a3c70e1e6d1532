import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import { DirectoryWatch } from '../../../storage/directory/directory-watch.ts';
import { oneFileAtATime } from '../../../storage/directory/file-ids.ts';
import { DirectoryLoss, KnownFiles } from '../../../storage/directory/known-files.ts';
import { layoutOf } from '../../../storage/directory/layout.ts';
import { Watermark } from '../../../storage/log/watermark.ts';
import { WatermarkFile } from '../../../storage/log/watermark-file.ts';
import { VirtualClock } from '../../api/virtual-clock.ts';
import { LevelDbMachine } from '../leveldb-machine.ts';
import { asked, entriesAfter, genesis, start, write } from '../samples.ts';

type Answer = (watch: DirectoryWatch) => Promise<string>;

const same: Answer = async () => '1:1';
const other: Answer = async () => '1:2';
const hangs: Answer = () => new Promise(() => {});
const fails =
  (code: string): Answer =>
  () =>
    Promise.reject(Object.assign(new Error(code), { code }));

/** Watches for five seconds. After the given answers, the directory is the same. */
async function watched(...answers: readonly Answer[]): Promise<{ checks: number; losses: string[] }> {
  const clock = new VirtualClock();
  const seen = { checks: 0, losses: [] as string[] };
  const fileId = (): Promise<string> => (answers[seen.checks++] ?? same)(watch);
  const known = new KnownFiles('data', { fileIds: oneFileAtATime(fileId) });
  known.addLock();
  const watch = new DirectoryWatch(known, (ms, fire) => clock.after(ms, fire));
  watch.start(({ message }) => seen.losses.push(message));
  for (let second = 0; second < 5; second += 1) {
    await nextTurn();
    clock.pass(1_000);
  }
  return seen;
}

it.each([
  ['ENOENT', fails('ENOENT'), 'was deleted or moved'],
  ['ENOTDIR', fails('ENOTDIR'), 'was deleted or moved'],
  ['another inode', other, 'was replaced'],
])('the watch of a directory reports %s once', async (_, answer, text) => {
  expect(await watched(same, answer, answer)).toEqual({ checks: 2, losses: [expect.stringContaining(text)] });
});

it.each(['EIO', 'EACCES', 'ESTALE', 'EBUSY'])('%s is not a loss, and the checks go on each second', async (code) => {
  expect(await watched(fails(code), same, fails(code))).toEqual({ checks: 6, losses: [] });
});

it('a check that hangs is not a loss, and no other begins beside it', async () => {
  expect(await watched(same, hangs)).toEqual({ checks: 2, losses: [] });
});

it('an answer that arrives after the watch has stopped is ignored', async () => {
  const late: Answer = (watch) => other(watch).finally(() => watch.stop());

  expect(await watched(same, late)).toEqual({ checks: 2, losses: [] });
});

it('a replaced segment is a loss, unless the log has left it during the check', async () => {
  const ids = ['1:1', '1:2', '1:3', '1:4'];
  const known = new KnownFiles('data', { fileIds: async () => ids.splice(0, 1) }, () =>
    ids.length > 2 ? '1.seg' : '2.seg',
  );

  for (let check = 0; check < 3; check += 1) expect(await known.findLoss()).toBeUndefined();

  expect((await known.findLoss())?.message).toContain('2.seg is another file');
});

it('a write between the discovery of a loss and its report is in the watermark when it is acknowledged', async () => {
  const machine = await LevelDbMachine.make({ log: 'segments', watermarkIntervalMs: 600_000 });
  onTestFinished(() => machine.remove());
  const { store } = await machine.open();
  await asked((done) => store.form(genesis, done));
  await write(store, { hardState: { term: 1, votedFor: 'a/1' } });
  const loss = new DirectoryLoss(layoutOf('data'), { path: 'watermark.a', state: 'another file' });
  using _loss = vi.spyOn(KnownFiles.prototype, 'findLoss').mockResolvedValue(loss);
  using _slow = vi.spyOn(Watermark.prototype, 'flush').mockReturnValueOnce(new Promise(() => {}));
  using marks = vi.spyOn(WatermarkFile.prototype, 'write');
  store.watchDirectory(() => undefined);
  await nextTurn();

  await write(store, { entries: entriesAfter(start, 1) });

  expect(marks.mock.calls.map(([{ index }]) => index)).toEqual([start.index + 1]);
  expect(marks).toHaveResolved();
});

it.each([
  ['lock', ['1:9', '1:2', '1:3']],
  ['data', ['1:9', '1:8', '1:3']],
  ['data', ['1:1', '1:2', '1:7']],
])('a loss concerns only the %s if the lock file and the watermarks have the ids %j', async (lost, later) => {
  const answers = [['1:1', '1:2', '1:3'], later];
  const known = new KnownFiles('data', { fileIds: async () => answers.shift() ?? [] });
  known.addLock();
  known.addWatermarks();
  await known.identify();

  expect(await known.findLoss()).toMatchObject({ lost });
});

it('a segment that is first seen in a copy is not taken for the own one', async () => {
  const answers = [
    ['1:1', '1:2'],
    ['1:7', '1:8', '1:9'],
    ['1:1', '1:2', '1:3'],
  ];
  const files = { fileIds: async () => answers.shift() ?? [] };
  const known = new KnownFiles('data', files, () => (answers.length < 3 ? '2.seg' : undefined));
  known.addWatermarks();
  await known.identify();
  expect(await known.findLoss()).toMatchObject({ lost: 'data' });

  expect(await known.findLossOfData(files)).toBeUndefined();
});
