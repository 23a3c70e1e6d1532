import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { Holdfast } from '../../../../src/index.ts';
import { freeAddress } from '../../../support/ports.ts';
import { closedAfterTest, freshDirectory, openNode } from '../threads.ts';

/** Prepares a call that fails, and returns it. */
type Failing = (dataDir: string) => Promise<(thread: boolean) => Promise<unknown>>;

const opening = (options: { readonly dataDir: string; readonly [option: string]: unknown }) => (thread: boolean) =>
  Holdfast.open({ ...options, thread });

const cases: Readonly<Record<string, Failing>> = {
  'a directory in use': async (dataDir) => {
    await openNode({ dataDir, thread: false });
    return opening({ dataDir });
  },
  'a file in place of the directory': async (folder) => {
    writeFileSync(join(folder, 'file'), '');
    return opening({ dataDir: join(folder, 'file') });
  },
  'the directory of another node': async (dataDir) => {
    await (await openNode({ dataDir, nodeId: 'other', thread: false })).close();
    return opening({ dataDir });
  },
  'a port in use': async (dataDir) => {
    const listen = await freeAddress();
    await openNode({ listen, thread: false });
    return opening({ dataDir, listen });
  },
  'missing certificates': async (dataDir) => opening({ dataDir, tls: join(dataDir, 'missing') }),
  'a shared node with another id': async (dataDir) => {
    await closedAfterTest(Holdfast.open({ dataDir, shared: true }));
    return opening({ dataDir, shared: true, nodeId: 'other' });
  },
  'a wrong token': async () => {
    const listen = await freeAddress();
    await openNode({
      listen,
      auth: { tokens: { app: `sha256:${'0'.repeat(64)}` }, rules: [] },
      insecure: true,
      thread: false,
    });
    return (thread) => Holdfast.connect({ endpoints: [listen], token: 'wrong', thread });
  },
  'a signal that aborts': async (dataDir) => {
    const members = { a: await freeAddress(), b: await freeAddress(), c: await freeAddress() };
    return (thread) => {
      const stop = new AbortController();
      const logger = { debug: () => {}, info: () => stop.abort('enough'), warn: () => {}, error: () => {} };
      return opening({ dataDir, members, nodeId: 'a', listen: members.a, logger, signal: stop.signal })(thread);
    };
  },
};

/** All that a caller can see of an error, apart from its stack. */
const seenOf = (error: unknown): unknown =>
  error instanceof Error
    ? { ...error, class: error.constructor, name: error.name, message: error.message, cause: causeOf(error) }
    : error;

const causeOf = ({ cause }: Error): unknown =>
  cause instanceof Error ? { ...cause, name: cause.name, message: cause.message } : cause;

describe('open and connect reject with the same error as without a thread', () => {
  it.each(Object.entries(cases))('for %s', async (_what, prepare) => {
    const call = await prepare(await freshDirectory());

    const without = await call(false).catch((error: unknown) => error);
    const withThread = await call(true).catch((error: unknown) => error);

    expect(without).toBeInstanceOf(Error);
    expect(seenOf(withThread)).toEqual(seenOf(without));
  });
});
