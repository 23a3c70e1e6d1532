import { expect, it } from 'vitest';
import { refusal } from '../e2e/refusal.ts';

/** It ends each command before it connects. */
const nowhere = { HOLDFAST_ENDPOINTS: 'no-port' };

it.each([
  ['locks x --prefix y --limit 3', 'locks ignores --prefix, --limit with a name'],
  ['sessions --reason why', 'sessions ignores --reason without --close'],
  ['sessions --close 1 --local', 'sessions ignores --local with --close'],
  ['elect x --observe --once', 'elect ignores --once with --observe'],
  [
    'locks --endpoints a --endpoints b',
    '--endpoints is repeated, and only the last one counts: give it once, with commas',
  ],
  ['members --endpoints outer remove c', '--endpoints: expected host:port[,host:port...], got "outer"'],
  ['lock x ls -l', 'put -- before the program'],
])('holdfast %s says: %s', async (line, text) => {
  expect((await refusal(line.split(' '), nowhere)).stderr).toContain(text);
});

it.each(['locks x', 'elect x --observe', 'locks --limit 1 --limit 1', 'lock x --permits 1 ls a'])(
  'holdfast %s gets no warning beside its error',
  async (line) => {
    expect((await refusal(line.split(' '), nowhere)).stderr.trim().split('\n')).toHaveLength(1);
  },
);

it.each([
  [{ HOLDFAST_CONNECT_TIMEOUT: '1s' }, 'did you mean --connect-timeout?'],
  [{ HOLDFAST_TOKEN: 't', HOLDFAST_TOKEN_FILE: 'f' }, 'HOLDFAST_TOKEN is ignored when HOLDFAST_TOKEN_FILE is set'],
])('a command warns of %j', async (environment, text) => {
  expect((await refusal(['locks'], { ...nowhere, ...environment })).stderr).toContain(text);
});
