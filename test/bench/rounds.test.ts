import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { Figures } from '../../bench/figures.ts';
import { Journal, readJournal } from '../../bench/journal.ts';
import { runRounds } from '../../bench/locks/rounds.ts';
import type { LoadProcess } from '../../bench/processes/load-process.ts';
import type { Deployment } from '../../bench/subjects/deployment.ts';
import type { Subject } from '../../bench/subjects/subject.ts';
import type { Run } from '../../bench/suite.ts';
import { contended, handOff } from '../../bench/workloads/contended.ts';
import { defaultSettings } from '../../bench/workloads/settings.ts';
import { temporaryDirectory } from '../support/directory.ts';

vi.mock('../../bench/processes/quiet.ts', () => ({ untilQuiet: async () => undefined }));

afterEach(() => {
  process.exitCode = undefined;
  vi.restoreAllMocks();
});

const answer = { perSecond: 100, pairs: 100, allPairs: 100, failures: 0, grants: [1], longestWaitMs: 1 };

/** A service without processes, whose commands of the kind `failing` fail. `events` gets what is done to it. */
function fake(name: string, failing?: string): Subject & { readonly events: string[] } {
  const events: string[] = [];
  const ask = async (kind: string): Promise<object> => {
    events.push(kind);
    if (kind === failing) throw new Error('lease lost');
    return answer;
  };
  const stop = async (): Promise<unknown> => events.push('stop');
  const generators = [{ ask, kill: stop } as unknown as LoadProcess];
  const parts = { generators, three: generators, pids: [], serverPids: [], at: async () => generators[0], close: stop };
  const kind = name === 'holdfast' ? { root: '.' } : { missing: () => undefined };
  return { name, events, places: ['leader'], ...kind, start: async () => parts as unknown as Deployment };
}

function newRun(): Run {
  vi.spyOn(console, 'error').mockReturnValue();
  const folder = temporaryDirectory().path;
  const ignore = (): void => undefined;
  const results = { figures: new Figures(), journal: new Journal(join(folder, 'run.jsonl')) };
  return {
    root: '.',
    otherRoot: undefined,
    only: undefined,
    folder,
    ...results,
    say: ignore,
    print: ignore,
    atExit: ignore,
  };
}

const failuresOf = ({ journal }: Run): readonly object[] =>
  readJournal(journal.path).filter(({ line }) => line === 'failed');

describe('rounds', () => {
  const settings = { ...defaultSettings, rounds: 2, crowds: [4], warmPairs: 1 };

  it.each([
    ['pairs', 'warm-up, etcd'],
    ['load', 'contended, 4 waiters, etcd'],
  ])('stop a service whose command %s fails, and go on with the others', async (failing, what) => {
    const [run, etcd] = [newRun(), fake('etcd', failing)];

    await runRounds(run, { subjects: [etcd, fake('holdfast')], workloads: [contended], settings });

    expect(failuresOf(run)).toMatchObject([{ what, subject: 'etcd' }]);
    expect(etcd.events.slice(etcd.events.indexOf(failing))).toEqual([failing, 'stop']);
    expect([run.figures.subjects, process.exitCode]).toEqual([['holdfast'], 1]);
  });

  it('measure the waiters of another service once, also beside a local hand-off', async () => {
    const run = newRun();

    await runRounds(run, { subjects: [fake('etcd'), fake('holdfast')], workloads: [handOff, contended], settings });

    const rates = run.figures.all().filter(({ figure }) => figure === 'hand-offs/s');
    expect(rates.map(({ part, subject, rounds }) => [part, subject, rounds].join())).toEqual([
      'contended,etcd,2',
      'contended,holdfast,2',
      'hand-off,holdfast,2',
    ]);
  });
});
