import { describe, expect, it } from 'vitest';
import { run } from '../support/cli.ts';
import { ProcessCluster } from '../support/process-cluster.ts';

describe('a data directory', () => {
  it('that another process has open, or that belongs to another node, is refused with 73', async () => {
    await using serving = await ProcessCluster.start(['a']);
    const serve = (id: string) =>
      run([
        'serve',
        '--node-id',
        id,
        '--listen',
        '127.0.0.1:0',
        '--data-dir',
        serving.dataDir('a'),
        '--data-dir-timeout',
        '100ms',
      ]);

    expect(await serve('a')).toMatchObject({
      code: 73,
      stderr: expect.stringContaining('in use by another process'),
    });
    await using client = await serving.connect();
    expect((await client.acquireLock('x')).isHeld).toBe(true);

    await serving.node('a').kill('SIGTERM');
    expect(await serve('b')).toMatchObject({ code: 73, stderr: expect.stringContaining('belongs to node a') });
  });

  it.each([
    ['a file', import.meta.filename, /not a directory/],
    ['the directory of something else', import.meta.dirname, /holds other files/],
    ['a place below a file', `${import.meta.filename}/data`, /not a directory|ENOTDIR/i],
  ])('that is %s is refused with 73', async (_name, path, message) => {
    const { code, stderr } = await run(['serve', '--listen', '127.0.0.1:0', '--data-dir', path]);

    expect(stderr).toMatch(message);
    expect(code).toBe(73);
  });
});
