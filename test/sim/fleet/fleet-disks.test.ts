import { expect, it } from 'vitest';
import { FleetDisks } from './fleet-disks.ts';

it('a blank copy of a disk lacks the data of its own cluster, but is intact in another one that it joins', () => {
  const imageIn = (clusterId?: string) => ({ identity: { incarnation: 'one', clusterId } }) as never;
  const disk = { image: imageIn('first'), restore: (image: never) => Object.assign(disk, { image }) };
  const disks = new FleetDisks({ disks: new Map([['p1', disk]]) } as never);
  const intactAfterJoining = (clusterId: string): readonly string[] => {
    disks.mount('p1', imageIn(clusterId));
    return ['first', 'second'].filter((each) => disks.isIntact('p1@one', each));
  };

  disks.restoreCopy('p1', imageIn());
  expect([intactAfterJoining('first'), intactAfterJoining('second')]).toEqual([[], ['second']]);

  disks.restoreCopy('p1', imageIn());
  expect([intactAfterJoining('first'), intactAfterJoining('second')]).toEqual([[], []]);
});
