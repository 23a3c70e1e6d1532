import { describe, expect, it } from 'vitest';
import { commandTuple } from '../../src/commands/index.ts';
import { decodeBatch } from '../../src/node/state/batch-codec.ts';
import { levelsOf } from './format-levels.ts';
import { fleetDirectories, levelOf, loggedEntries, logs, plainDirectories, recorded, wireSamples } from './golden.ts';
import { knownBulkFrames, knownFormats } from './known-formats.ts';
import { lastRelease } from './last-release.ts';

type Kind = keyof typeof knownFormats | 'bulk frame';

const releasedLevel = Math.max(...Object.values(levelOf));

/** Only the formats of a level that no release knows may lack a sample, because without one they can change unnoticed. */
const isUnreleased = (kind: Kind, format: string): boolean =>
  kind !== 'bulk frame' && levelsOf(kind, format).some((level) => Number(level) > releasedLevel);

const firstOf = (value: unknown): unknown => (Array.isArray(value) ? value[0] : undefined);

const samples = wireSamples(lastRelease);

const kindsOfSamples = (...kinds: readonly string[]): ReadonlySet<unknown> =>
  new Set(samples.filter(({ kind }) => kinds.includes(kind)).map(({ value }) => firstOf(value) ?? kindOf(value)));

const kindOf = (value: unknown): unknown =>
  typeof value === 'object' && value !== null && 'kind' in value ? value.kind : undefined;

/** Numbers of all commands in the log, also of those behind a guard. */
function layoutsInLog(): ReadonlySet<string> {
  const found = new Set<string>();
  for (const { kind, payload } of logs.flatMap(loggedEntries)) {
    if (kind !== 'commands') continue;
    for (const command of decodeBatch(Buffer.from(payload, 'hex')).commands) {
      const [layout, , , guarded] = commandTuple(command);
      found.add(String(layout));
      if (command.kind === 'guarded') found.add(String(guarded));
    }
  }
  return found;
}

describe('the samples of the releases have', () => {
  const states = [...plainDirectories, ...fleetDirectories].flatMap((each) => Object.values(recorded(each).state));
  const rows = new Set(states.flatMap((state) => [...state.rows]));
  const answers = new Set(
    samples.flatMap(({ value }) =>
      typeof value === 'object' && value !== null && 'answer' in value ? [kindOf(value.answer)] : [],
    ),
  );
  const queries = new Set(
    samples.flatMap(({ value }) =>
      typeof value === 'object' && value !== null && 'query' in value ? [kindOf(value.query)] : [],
    ),
  );
  const adminRequests = new Set(
    samples.flatMap(({ value }) =>
      typeof value === 'object' && value !== null && 'request' in value && kindOf(value) === 'admin'
        ? [kindOf(value.request)]
        : [],
    ),
  );
  if (kindsOfSamples('client').has('replace')) adminRequests.add('replace');
  const frames = new Set(kindsOfSamples('bulk'));
  if (kindsOfSamples('bulk-compact').size > 0) frames.add('compact');
  const log = layoutsInLog();

  it.each<[Kind, readonly string[], ReadonlySet<unknown>]>([
    ['command', knownFormats.command, log],
    ['request', knownFormats.request, log],
    ['row', knownFormats.row, rows],
    ['message of Raft', knownFormats['message of Raft'], kindsOfSamples('raft')],
    ['message of a client or node', knownFormats['message of a client or node'], kindsOfSamples('client', 'server')],
    ['forwarded body', knownFormats['forwarded body'], kindsOfSamples('forward', 'forward-reply')],
    ['snapshot body', knownFormats['snapshot body'], kindsOfSamples('snapshot')],
    ['snapshot reply', knownFormats['snapshot reply'], kindsOfSamples('snapshot-reply')],
    ['bulk frame', knownBulkFrames, frames],
    ['request of an administrator', knownFormats['request of an administrator'], adminRequests],
    ['answer', knownFormats.answer, answers],
    ['query', knownFormats.query, queries],
  ])('each %s of a released level', (what, known, sampled) => {
    const missing = known.filter((kind) => !sampled.has(kind) && !isUnreleased(what, kind));

    expect(missing).toEqual([]);
  });
});
