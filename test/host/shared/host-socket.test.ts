import { mkdirSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { HostSocket } from '../../../src/host/shared/host-socket.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { isLinux } from '../../systems.ts';

it.runIf(isLinux).each([false, true])(
  'a host notices whether its link has moved before it listens: %s',
  async (moves) => {
    using directory = temporaryDirectory();
    const at = (path: string): string => join(directory.path, path);
    const deep = 'one'.repeat(40);
    for (const release of [deep, 'two']) mkdirSync(at(release));
    symlinkSync(deep, at('current'));
    const socket = await HostSocket.choose({ real: at(deep), given: at('current') });

    symlinkSync(moves ? 'two' : deep, at('next'));
    renameSync(at('next'), at('current'));
    writeFileSync(socket.path, '');

    const outcome = await socket.verifyPlace().catch((error) => error.code);
    expect(outcome).toBe(moves ? 'BACKEND' : undefined);
  },
);
