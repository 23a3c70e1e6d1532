import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { temporaryDirectory } from '../../support/directory.ts';
import { runToEnd } from '../../support/subprocess.ts';

const cli = fileURLToPath(new URL('../../../dist/src/cli/main.js', import.meta.url));

async function runWith(line: string, encoding: BufferEncoding, words: readonly string[]) {
  using directory = temporaryDirectory();
  const path = join(directory.path, 'node.env');
  writeFileSync(path, `\uFEFF${line}\r\n`, encoding);
  const { code, stderr } = await runToEnd([`--env-file=${path}`, cli, ...words], { cwd: directory.path });
  return { code, stderr };
}

const refusal = (cause: string): object => ({ code: 64, stderr: expect.stringContaining(cause) });
const serve = ['serve', '--listen', '127.0.0.1:0'];

describe.each([[serve], [['status', '--endpoints', '127.0.0.1:1']]])('holdfast %j', (words) => {
  it('reads the variable behind the byte-order mark of an env file', async () => {
    expect(await runWith('HOLDFAST_INSECURE=perhaps', 'utf8', words)).toEqual(refusal('HOLDFAST_INSECURE: expected'));
  });

  it('refuses an env file in UTF-16', async () => {
    expect(await runWith('HOLDFAST_AUTH=rules.json', 'utf16le', words)).toEqual(refusal('an env file is in UTF-16'));
  });
});

it('holdfast serve refuses a blank directory that is named behind a byte-order mark', async () => {
  expect(await runWith('HOLDFAST_DATA_DIR=data', 'utf8', serve)).toEqual(refusal('may have data elsewhere'));
});
