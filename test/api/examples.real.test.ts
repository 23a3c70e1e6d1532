import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { withoutShownLosses } from '../shown-losses.ts';
import { withoutSlowStarts } from '../slow-starts.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { type Ending, runToEnd } from '../support/subprocess.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
/**
 * `no-deadlock.real.test.ts` and `joining.heavy.test.ts` in `test/e2e/scenarios` run the first two, among those that take their time,
 * and `test/fencing/example.real.test.ts` the others, with a database.
 */
const elsewhere: readonly string[] = [
  'no-deadlock.mjs',
  'joining.mjs',
  'fenced-postgresql.mjs',
  'partitioned-consumers.mjs',
];
const examples = readdirSync(`${root}/examples`).filter((file) => file.endsWith('.mjs') && !elsewhere.includes(file));

async function run(file: string): Promise<{ readonly code: Ending; readonly errors: string }> {
  using directory = temporaryDirectory();
  const ofReplica = { NODE_ENV: 'production', HOLDFAST_MEMBERS: 'a=127.0.0.1:7400', HOLDFAST_DATA_DIR: directory.path };
  const env = { ...process.env, ...(file === 'fastify.mjs' ? ofReplica : {}) };
  const { code, stderr } = await runToEnd([`examples/${file}`], { cwd: root, env });
  return { code, errors: withoutSlowStarts(withoutShownLosses(stderr)) };
}

/** They use the package as its users do: built, and by its name. */
describe('the examples', () => {
  it('exist', () => {
    expect(examples.length).toBeGreaterThanOrEqual(3);
  });

  it.each(examples)('%s does what it says and ends by itself', async (file) => {
    const result = await run(file);
    expect(result, result.errors).toEqual({ code: 0, errors: '' });
  });
});
