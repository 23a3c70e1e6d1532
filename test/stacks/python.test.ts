import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, it } from 'vitest';
import { pythonMissing, pythonPrograms } from '../support/conda-forge.ts';
import { runToEnd } from '../support/subprocess.ts';

const module = fileURLToPath(new URL('../../examples/python/holdfast.py', import.meta.url));

describe.skipIf(pythonMissing)('the Python module', () => {
  let programs: string;
  beforeAll(async () => {
    programs = await pythonPrograms();
  });

  it.each([
    'ruff check --no-cache --target-version py311 --extend-select E,W,B,I,UP',
    'ruff format --no-cache --diff',
    'mypy --strict --python-version 3.11 --cache-dir /dev/null',
  ])('passes %s', async (command) => {
    const [name = '', ...args] = command.split(' ');

    const { code, stdout, stderr } = await runToEnd([...args, module], { program: join(programs, name) });

    expect(code, stdout + stderr).toBe(0);
  });
});
