import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { checkJournals } from '../linearizability/index.ts';
import { temporaryDirectory } from '../support/directory.ts';

const folder = temporaryDirectory({ removedBy: afterAll }).path;

const library = new URL('../../dist/unbundled/src/host/embedded/trace-file.js', import.meta.url).href;

/** Votes a hundred times, and prints what was logged. */
const program = `
import { openTrace } from ${JSON.stringify(library)};
const errors = [];
const journal = openTrace(process.argv[1], { error: (_, text) => errors.push(text) });
const hardState = { term: 1, votedFor: 'b@1' };
journal.began({ self: 'a@1' }, { hardState }, 1);
for (let write = 1; write <= 100; write += 1) {
  journal.asked({ persist: { id: write, write: { hardState } } });
  journal.stepped({ kind: 'durable', write }, { status: { role: 'follower', term: 1 } });
}
journal.close();
console.log(JSON.stringify(errors));
`;

/** Runs it where no file may grow beyond `blocks` of 512 bytes, or 1,024 in some shells. */
function voting(path: string, blocks: number | 'unlimited'): readonly string[] {
  const limited = `trap '' XFSZ; ulimit -f ${blocks}; exec "$0" --input-type=module -e "$1" "$2"`;
  const { stdout, stderr } = spawnSync('sh', ['-c', limited, process.execPath, program, path], { encoding: 'utf8' });
  if (stdout === '') throw new Error(stderr);
  return JSON.parse(stdout);
}

describe('a journal that can no longer be written', () => {
  it.skipIf(process.platform === 'win32')('reports it once, and does not throw', () => {
    const path = join(folder, 'full.jsonl');

    const output = voting(path, 1);

    const text = readFileSync(path, 'utf8');
    expect(output).toEqual(['the journal ends here: it cannot be written']);
    expect(text.length).toBeLessThanOrEqual(1_024);
    expect(text.endsWith('\n')).toBe(false);
    expect(checkJournals([text])).toMatchObject({ passed: true });
  });

  it.skipIf(process.platform === 'win32')('resumes without the partial line when there is space again', () => {
    const path = join(folder, 'room.jsonl');
    voting(path, 1);

    const output = voting(path, 'unlimited');

    const lines = readFileSync(path, 'utf8').trimEnd().split('\n');
    expect(output).toEqual([]);
    expect(lines.length).toBeGreaterThan(101);
    expect(new Set(lines)).toEqual(new Set(['{"ev":"vote","node":"a","term":1,"for":"b"}']));
  });
});
