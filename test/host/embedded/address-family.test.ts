import dns from 'node:dns';
import { isIP } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { warnOfAddressFamily } from '../../../src/host/embedded/address-family.ts';
import { Holdfast } from '../../../src/index.ts';
import { silentLogger } from '../../../src/platform/index.ts';
import { processWarnings } from '../../adapters/warnings.ts';
import { temporaryDirectory } from '../../support/directory.ts';

/** Starts the check with a name server that answers at once, and a clock whose timers the test fires. */
function check(host: string, advertise: string, names: Record<string, string[]> = {}) {
  const answer = (name: string, _options: object, done: (...result: unknown[]) => void) => {
    const found = (isIP(name) ? [name] : names[name])?.map((address) => ({ address, family: isIP(address) }));
    done(found ? null : new Error('ENOTFOUND'), found);
  };
  const lookup = vi.spyOn(dns, 'lookup').mockImplementation(Object(answer));
  onTestFinished(() => lookup.mockRestore());
  const timers = new Set<() => void>();
  const after = (_ms: number, fire: () => void) => {
    timers.add(fire);
    return { cancel: () => void timers.delete(fire) };
  };
  const tick = () => {
    for (const fire of [...timers]) if (timers.delete(fire)) fire();
  };
  const warnings = processWarnings();
  const checking = warnOfAddressFamily({ host, port: 7400 }, advertise, { clock: { after }, logger: silentLogger });
  return { warnings, timers, tick, checking };
}

const names = { six: ['fd00::1'], both: ['fd00::1', '10.0.0.1'], four: ['10.0.0.1'] };
const warning = expect.stringMatching(/listens only on IPv4.*only IPv6 addresses.*\[::\]:7400/);

it.each([
  ['0.0.0.0', '[fd00::1]:7400', [warning]],
  ['0.0.0.0', 'six:7400', [warning]],
  ['four', 'six:7400', [warning]],
  ['0.0.0.0', 'both:7400', []],
  ['0.0.0.0', 'four:7400', []],
  ['0.0.0.0', '[::ffff:10.0.0.1]:7400', []],
  ['::', 'six:7400', []],
  ['six', 'six:7400', []],
])('a node that listens on %s and advertises %s warns only if the families differ', (host, advertise, expected) => {
  const { warnings, timers } = check(host, advertise, names);

  expect(warnings).toEqual(expected);
  expect(timers.size).toBe(0);
});

it('a name that appears after the start is checked then', () => {
  const known: Record<string, string[]> = {};
  const { warnings, tick } = check('0.0.0.0', 'pod:7400', known);

  tick();
  expect(warnings).toEqual([]);
  known['pod'] = names.six;
  tick();

  expect(warnings).toEqual([warning]);
});

it('the check of an unknown name ends by itself, or when it is cancelled', () => {
  const [left, cancelled] = [check('0.0.0.0', 'pod:7400'), check('0.0.0.0', 'pod:7400')];

  for (let ticks = 0; ticks < 20; ticks++) left.tick();
  cancelled.checking?.cancel();

  expect([left.timers.size, cancelled.timers.size]).toEqual([0, 0]);
});

it('a node without a logger gives the warning, and runs', async () => {
  using directory = temporaryDirectory();
  const warnings = processWarnings();

  await using node = await Holdfast.open({ dataDir: directory.path, listen: '127.0.0.1:0', advertise: '[::1]:7400' });

  await expect.poll(() => warnings).toContainEqual(expect.stringContaining('only IPv6 addresses'));
  expect(await node.tryAcquireLock('x')).not.toBeNull();
});
