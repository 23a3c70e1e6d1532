import { join } from 'node:path';
import { programNamed } from './installed.ts';
import { type Peer, peerSubject } from './peer.ts';
import type { Subject } from './subject.ts';

/** Three independent servers that append every write to a file, and sync it each time. */
export const redlockPeer = (packages: string): Peer => ({
  name: 'redlock-always',
  places: ['leader'],
  servers: 3,
  portsEach: 1,
  canLoseOne: true,
  missing: () =>
    programNamed('redis-server') === undefined ? 'there is no redis-server (apt-get install redis-server)' : undefined,
  commands: async (folders, ports) =>
    folders.map((folder, at) => ({
      command: 'redis-server',
      args: [
        '--port',
        `${ports[at]?.[0]}`,
        '--bind',
        '127.0.0.1',
        '--dir',
        folder,
        '--save',
        '',
        '--appendonly',
        'yes',
        '--appendfsync',
        'always',
      ],
      cwd: folder,
      log: join(folder, 'log'),
    })),
  adapter: ({ ports, ttlMs }) => ({ kind: 'redlock', packages, ttlMs, ports }),
});

export const redlock = (packages: string): Subject => peerSubject(redlockPeer(packages));
