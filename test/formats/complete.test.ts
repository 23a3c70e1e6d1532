import { describe, expect, it } from 'vitest';
import { commandTuple } from '../../src/commands/index.ts';
import { decodeBatch } from '../../src/node/batch-codec.ts';
import { loggedEntries, recorded, wireSamples } from './golden.ts';
import { knownFormats } from './known-formats.ts';

/**
 * What release 0.1.0 has no sample of, because a later version brought it: by the name that the test below gives it, with
 * the release that has a sample. Nothing else may be listed here: a format that is in no sample can change unnoticed.
 */
const later: Readonly<Record<string, string>> = {
  'forwarded body address': '0.2.0',
  'command 50': '0.2.0',
  'command 51': '0.2.0',
  'message of a client or node admin': '0.2.0',
  'forwarded body admin': '0.2.0',
  'command 52': '0.2.0',
  'command 53': '0.2.0',
  'command 54': '0.2.0',
  'command 55': '0.2.0',
  'command 56': '0.3.0',
  'row l': '0.2.0',
  'row o': '0.3.0',
  'row r': '0.2.0',
  'row y': '0.2.0',
  'answer denied': '0.2.0',
  'query backup': '0.2.0',
};

const firstOf = (value: unknown): unknown => (Array.isArray(value) ? value[0] : undefined);

const samples = wireSamples();

const kindsOfSamples = (...kinds: readonly string[]): ReadonlySet<unknown> =>
  new Set(samples.filter(({ kind }) => kinds.includes(kind)).map(({ value }) => firstOf(value) ?? kindOf(value)));

const kindOf = (value: unknown): unknown =>
  typeof value === 'object' && value !== null && 'kind' in value ? value.kind : undefined;

/** Numbers of all commands in the log, also of those behind a guard. */
function layoutsInLog(): ReadonlySet<string> {
  const found = new Set<string>();
  for (const { kind, payload } of loggedEntries()) {
    if (kind !== 'commands') continue;
    for (const command of decodeBatch(Buffer.from(payload, 'hex')).commands) {
      const [layout, , , guarded] = commandTuple(command);
      found.add(String(layout));
      if (command.kind === 'guarded') found.add(String(guarded));
    }
  }
  return found;
}

describe('the samples of release 0.1.0 have', () => {
  const rows = new Set(Object.values(recorded('one-node-killed').state).flatMap((state) => [...state.rows]));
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
  const log = layoutsInLog();

  it.each<[string, readonly string[], ReadonlySet<unknown>]>([
    ['command', knownFormats.command, log],
    ['request', knownFormats.request, log],
    ['row', knownFormats.row, rows],
    ['message of Raft', knownFormats['message of Raft'], kindsOfSamples('raft')],
    ['message of a client or node', knownFormats['message of a client or node'], kindsOfSamples('client', 'server')],
    ['forwarded body', knownFormats['forwarded body'], kindsOfSamples('forward', 'forward-reply')],
    ['snapshot body', knownFormats['snapshot body'], kindsOfSamples('snapshot')],
    ['snapshot reply', knownFormats['snapshot reply'], kindsOfSamples('snapshot-reply')],
    ['answer', knownFormats.answer, answers],
    ['query', knownFormats.query, queries],
  ])('each %s that this version knows', (what, known, sampled) => {
    const missing = known.filter((kind) => !sampled.has(kind) && !(`${what} ${kind}` in later));

    expect(missing).toEqual([]);
  });
});
