import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { catalogue } from '../../src/metrics/catalogue.ts';

const root = new URL('../../', import.meta.url);
const textAt = (path: string): string => readFileSync(new URL(path, root), 'utf8');

interface Panel {
  readonly title: string;
  readonly targets?: readonly { readonly expr: string }[];
}

const dashboard: { readonly panels: readonly Panel[] } = JSON.parse(textAt('docs/grafana/holdfast.json'));

/** Values of `expr:` in a file of rules, on one line or as a block that is indented further. */
const alerts = [...textAt('docs/grafana/alerts.yml').matchAll(/^( *)expr: (?:\|\n((?:\1 +.*\n)+)|(.+)\n)/gm)].map(
  ([, , block, line]) => block ?? line ?? '',
);

const expressions = [...dashboard.panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr)), ...alerts];

const histograms = catalogue.filter(({ type }) => type === 'histogram').map(({ name }) => name);
const series = new Set([
  ...catalogue.filter(({ type }) => type !== 'histogram').map(({ name }) => name),
  ...histograms.flatMap((name) => ['_bucket', '_sum', '_count'].map((ending) => `${name}${ending}`)),
]);

const metricsIn = (expression: string): readonly string[] => expression.match(/\bholdfast_\w+/g) ?? [];

describe('the dashboard and the alerts', () => {
  it('are complete', () => {
    expect(alerts).toHaveLength(11);
    expect(expressions.length).toBeGreaterThan(20);
  });

  it.each(expressions)('use metrics that exist, as they must be used: %s', (expression) => {
    const used = metricsIn(expression);

    expect(used.length).toBeGreaterThan(0);
    expect(used.filter((name) => !series.has(name))).toEqual([]);
    // Every node reports the metrics of the cluster, so their sum would count each lock several times.
    expect(expression).not.toMatch(/(sum|avg|count)[^(]*\([^()]*holdfast_cluster_/);
    // A counter is of use only as a rate.
    expect(expression).not.toMatch(/(?<!(rate|increase)\()\bholdfast_\w+_(total|bucket|count)\b/);
  });

  it('would fail the check if they used unknown metrics', () => {
    expect(metricsIn('sum(rate(holdfast_nothing_total[5m]))').filter((name) => !series.has(name))).toHaveLength(1);
  });
});

it('the dashboard matches the one generated from its table of panels', async () => {
  const script = fileURLToPath(new URL('docs/grafana/dashboard.mjs', root));
  const made: { readonly dashboard: unknown } = await import(script);

  expect(JSON.parse(JSON.stringify(made.dashboard))).toEqual(dashboard);
});

const hasPromtool = spawnSync('promtool', ['--version']).status === 0;

it.skipIf(!hasPromtool)('the alerts fire when they should, and only then (needs promtool)', () => {
  const rules = fileURLToPath(new URL('alerts.test.yml', import.meta.url));

  const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', rules], { encoding: 'utf8' });

  expect({ status, output: `${stdout}${stderr}` }).toEqual({ status: 0, output: expect.stringContaining('SUCCESS') });
});
