import { describe, expect, it } from 'vitest';
import { serveSettings } from '../../src/cli/serve/settings.ts';
import { flagName, variableName } from '../../src/config/setting-names.ts';
import { settingKeys } from '../../src/config/setting-table.ts';
import { defaultNodeLimits } from '../../src/node/options.ts';
import { checkClientOptions, checkNodeOptions } from '../../src/settings.ts';
import { membersOf } from './declarations.ts';
import { document, rowsOf, sectionOf } from './markdown.ts';

const plain = (cell: string | undefined): string => (cell ?? '').replaceAll('`', '');

/** The cells of the table under a heading, without its head. */
const cellsUnder = (heading: string): readonly (readonly string[])[] =>
  rowsOf(sectionOf(document('docs/configuration.md'), `## ${heading}`))
    .slice(2)
    .map((cells) => cells.map(plain));

interface Row {
  readonly option: string;
  readonly default: string;
  readonly range: string;
}

const optionsUnder = (heading: string): readonly Row[] =>
  cellsUnder(heading).map(([option = '', , , fallback = '', range = '']) => ({
    option,
    default: fallback,
    range,
  }));

const nodes = optionsUnder('Nodes');
const clients = optionsUnder('Clients');

const numberIn = (text: string | undefined): number => Number((text ?? '').replaceAll(',', ''));

/** `1,000 to 3,600,000` of an option that is a number. */
function boundsOf({ range }: Row): readonly [min: number, max: number] | undefined {
  const [, min, max] = /^([\d,]+) to ([\d,]+)/.exec(range) ?? [];
  return max === undefined ? undefined : [numberIn(min), numberIn(max)];
}

/** Options of a node with one of them set; the shortest heartbeat leaves room for every election timeout. */
function withNodeOption(option: string, value: number): unknown {
  const [group, limit] = option.split('.');
  const set = limit === undefined ? { [option]: value } : { [group ?? '']: { [limit]: value } };
  return checkNodeOptions({ dataDir: 'data', thread: true, heartbeatInterval: 10, electionTimeout: 600_000, ...set });
}

const withClientOption = (option: string, value: number): unknown =>
  checkClientOptions({ endpoints: ['127.0.0.1:7400'], thread: true, [option]: value });

const numeric = (rows: readonly Row[], set: (option: string, value: number) => unknown) =>
  rows.flatMap((row) => {
    const bounds = boundsOf(row);
    return bounds === undefined || /\bof\b|members?/.test(row.range) || row.option === 'members'
      ? []
      : [{ option: row.option, bounds, set }];
  });

describe('the configuration page', () => {
  it('has a row for each option of a node, and no other', () => {
    const options = membersOf('HoldfastOptions').filter((option) => option !== 'limits');
    const limits = membersOf('LimitOptions').map((option) => `limits.${option}`);
    const documented = nodes.map(({ option }) => option);

    expect(limits.length).toBeGreaterThan(3);
    expect([...documented].sort()).toEqual([...options, ...limits].sort());
  });

  it('has a row for each option of a client, and no other', () => {
    expect(clients.map(({ option }) => option).sort()).toEqual([...membersOf('ConnectOptions')].sort());
  });

  it('has a valid example and the variable of each setting of serve, in the order of --help', () => {
    const rows = cellsUnder('serve').map(([example = '', variable]) => ({
      words: example.replaceAll("'", '').split(' '),
      variable,
    }));

    expect(rows.map(({ words, variable }) => [words[0], variable])).toEqual(
      settingKeys.map((key) => [flagName(key), variableName(key)]),
    );
    const flags = Object.fromEntries(settingKeys.map((key, at) => [key, rows[at]?.words[1] ?? true]));
    expect(() => serveSettings(flags, {})).not.toThrow();
  });

  it.each([...numeric(nodes, withNodeOption), ...numeric(clients, withClientOption)])(
    'gives the range that the code allows: $option',
    ({ option, bounds: [min, max], set }) => {
      expect(() => set(option, min)).not.toThrow();
      expect(() => set(option, max)).not.toThrow();
      expect(() => set(option, min - 1)).toThrow();
      expect(() => set(option, max + 1)).toThrow();
    },
  );

  it('gives the defaults that the code has', () => {
    const { timings, limits: _, ...node } = checkNodeOptions({ dataDir: 'data' });
    const limits = defaultNodeLimits;
    const client = checkClientOptions({ endpoints: ['127.0.0.1:7400'] });
    const actual = new Map<string, unknown>([
      ...Object.entries(node),
      ...Object.entries(timings).map(([key, ms]) => [key.replace(/Ms$/, ''), ms] as const),
      ['limits.openRequests', limits.openRequestsMax],
      ['limits.freeDiskBytes', limits.diskFreeBytesMin],
      ...(['checkpointEntries', 'keptEntries', 'keptEvents'] as const).map(
        (key) => [`limits.${key}`, limits[key]] as const,
      ),
    ]);
    const documented = (rows: readonly Row[]) => rows.filter((row) => /^[\d,]+(;|$)/.test(row.default));

    expect(documented(nodes).length).toBeGreaterThan(8);
    for (const row of documented(nodes))
      expect(numberIn(row.default.split(';')[0]), row.option).toBe(actual.get(row.option));
    for (const row of documented(clients)) {
      expect(numberIn(row.default.split(';')[0]), row.option).toBe(new Map(Object.entries(client)).get(row.option));
    }
  });

  it('would fail the check with a wrong range', () => {
    expect(boundsOf({ ...(nodes[0] as Row), range: '10 to 60,000' })).toEqual([10, 60_000]);
    expect(() => withNodeOption('heartbeatInterval', 9)).toThrow(RangeError);
  });
});

describe('the table of test clusters', () => {
  it('has a row for each option that offers a choice, and no other', () => {
    const documented = [...document('docs/testing.md').text.matchAll(/^\| `(\w+)` \|(?:[^|]*\|){4}$/gm)].map(
      (match) => match[1],
    );

    expect(documented).toEqual(membersOf('TestClusterOptions').filter((name) => name !== 'level'));
  });
});
