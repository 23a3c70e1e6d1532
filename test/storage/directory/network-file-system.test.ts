import { expect, it } from 'vitest';
import { networkMountOf } from '../../../storage/directory/network-file-system.ts';

const table = `/dev/sda1 / ext4 rw 0 0
store:/volume /mnt/shared\\040disk fuse.glusterfs rw 0 0
/dev/sdb1 /mnt/shared\\040disk/local fuseblk rw 0 0
/dev/sdc1 /mnt/ceph ext4 rw 0 0
ceph-fuse /mnt/ceph fuse.ceph-fuse rw 0 0
`;

it.each([
  ['/mnt/shared disk', 'GlusterFS'],
  ['/mnt/shared disk/holdfast', 'GlusterFS'],
  ['/mnt/shared disk/local/holdfast', undefined],
  ['/mnt/shared disks', undefined],
  ['/mnt/ceph/holdfast', 'CephFS'],
])('the table of mounts says that the network file system of %s is %s', (path, name) => {
  expect(networkMountOf(path, table)).toBe(name);
});
