import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { temporaryDirectory } from '../../support/directory.ts';
import { runToEnd } from '../../support/subprocess.ts';

const cli = fileURLToPath(new URL('../../../dist/src/cli/main.js', import.meta.url));

describe.each(['serve', 'status'])('holdfast %s refuses an env file', (command) => {
  it.each([
    ['utf8', 'HOLDFAST_AUTH has a byte-order mark'],
    ['utf16le', 'an env file is in UTF-16'],
  ] as const)('in %s whose byte-order mark hides a setting', async (encoding, cause) => {
    using directory = temporaryDirectory();
    const path = join(directory.path, 'node.env');
    writeFileSync(path, '\uFEFFHOLDFAST_AUTH=rules.json\r\n', encoding);
    const address = [command === 'serve' ? '--listen' : '--endpoints', '127.0.0.1:0'];

    const { code, stderr } = await runToEnd([`--env-file=${path}`, cli, command, ...address], { cwd: directory.path });

    expect({ code, stderr }).toEqual({ code: 64, stderr: expect.stringContaining(cause) });
  });
});
