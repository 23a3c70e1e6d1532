import { describe, expect, it } from 'vitest';
import { watchFileCalls } from '../file-calls.ts';
import { RecordedMember } from '../recorded-member.ts';
import { type Damage, damaged } from './damage.ts';
import { changed, fileIn, type Image, writeImage } from './image.ts';
import type { ExpectedStates } from './store-recorder.ts';

const [first, second, third] = ['segments/00000001.seg', 'segments/00000002.seg', 'segments/00000003.seg'] as const;

const withFile = (image: Image, path: string, bytes: Buffer): Image => changed(image, new Map([[path, bytes]]));
const endOf = (file: Buffer): number => file.lastIndexOf(0xff) + 1;

describe('a log in segments whose watermark is behind', () => {
  it('detects a lost, truncated, swapped, older or damaged file, and damage to the newest write', async () => {
    const member = await RecordedMember.with('segments');
    const earlier = member.image;
    for (const bytes of [60_000, 120_000, 120_000, 25_000, 100]) await member.append(bytes);
    const image = await member.crash();
    const sample = { name: '', image, earlier, expected: member.recorder.expected, blankIdentity: Buffer.alloc(0) };
    const damages: readonly Damage[] = [
      ...[first, second, third].flatMap((file): readonly Damage[] => [
        { kind: 'drop', path: file },
        { kind: 'empty', path: file },
        { kind: 'cut', file, at: endOf(fileIn(image, file)) - 512 },
        { kind: 'flip', file, at: endOf(fileIn(image, file)) - 502, bit: 0 },
        { kind: 'zero', file, at: 0, bytes: 512 },
        { kind: 'zero', file, at: 8_192, bytes: 4_096 },
      ]),
      { kind: 'zero', file: second, at: endOf(fileIn(image, second)) - 1, bytes: 512 },
      { kind: 'exchange', path: second, other: third },
      { kind: 'copy', path: second, as: third },
      { kind: 'earlier', path: first },
      { kind: 'drop', path: 'segments' },
    ];

    expect(await member.verdictOn(image)).toBe('whole');
    for (const damage of damages) {
      expect(await member.verdictOn(damaged(image, damage, sample)), JSON.stringify(damage)).toBe('refused');
    }
  });

  it('refuses the segment of another node', async () => {
    const [member, other] = [await RecordedMember.with('segments'), await RecordedMember.with('segments')];
    await member.append(100);

    expect(await member.verdictOn(withFile(await member.crash(), first, fileIn(other.image, first)))).toBe('refused');
  });

  it('drops a write with any missing sectors, and accepts a shorter one in its place', async () => {
    const member = await RecordedMember.with('segments');
    const from = endOf(fileIn(member.image, first));
    await member.append(1_200);
    const image = await member.crash();

    for (const missing of [[0], [1], [2], [0, 1], [0, 2], [1, 2], [0, 1, 2]]) {
      const torn = Buffer.from(fileIn(image, first));
      for (const sector of missing) torn.fill(0, from + sector * 512, from + (sector + 1) * 512);

      expect(await member.verdictOn(withFile(image, first, torn))).toBe('tail lost');
      // With a watermark that covers the write, the same bytes are damage, and stay as they are.
      expect(await member.verdictOn(withFile(member.image, first, torn))).toBe('refused');
    }
  });

  it('keeps the former table until the write that installs a snapshot is durable', async () => {
    const [member, leader] = [await RecordedMember.with('segments'), await RecordedMember.with('segments')];
    await leader.append(100, 5);
    await leader.recorder.checkpoint(leader.recorder.at(5), { a: '1' });
    const head = await member.recorder.receive(leader.recorder.store);
    const { image: synced } = member;
    const { expected } = member.recorder;
    await member.recorder.install(head, { a: '1' });
    // The process ends before its sync, so the next one reads the write from the cache of the system.
    writeImage(withFile(synced, first, fileIn(await member.crash(), first)), member.machine.dataDir);
    const powerLosses: Image[] = [];
    {
      using _ = await watchFileCalls(({ name, path }) => {
        if (name !== 'write' || !path.endsWith(first)) return;
        powerLosses.push(withFile(member.image, first, fileIn(synced, first)));
      });
      await member.restart();
    }

    expect(await Promise.all(powerLosses.map((image) => member.verdictOn(image, expected)))).toEqual(['whole']);
  });

  it('loses nothing by a crash while segments are filled, finished, truncated and removed', async () => {
    const member = await RecordedMember.with('segments');
    const { recorder } = member;
    const crashes: (readonly [Image, ExpectedStates])[] = [];
    {
      using _ = await watchFileCalls(() => crashes.push([member.image, recorder.expected]));
      for (const bytes of [100, 40_000, 30_000]) await member.append(bytes);
      await recorder.write({ hardState: { term: 2, votedFor: undefined } });
      await recorder.write({ truncateFrom: 2 });
      await member.append(100, 2);
      await recorder.checkpoint(recorder.at(3), {});
      await recorder.write({ base: recorder.at(3) });
      await member.machine.stop();
    }

    expect(member.image.has(first)).toBe(false);
    expect(crashes.length).toBeGreaterThan(12);
    for (const [image, expected] of crashes) {
      expect(await member.verdictOn(image, { ...expected, logs: recorder.logs })).toBe('whole');
    }
  });
});
