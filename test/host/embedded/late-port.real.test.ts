import dns from 'node:dns';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Holdfast } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { freePorts } from '../../support/ports.ts';
import { quick } from '../../support/quick.ts';

it('a blank node founds its cluster a second after a slow lookup has let it open its port', async () => {
  using directory = temporaryDirectory();
  const [port] = await freePorts(1);
  const { lookup } = dns;
  let answeredAt = Number.POSITIVE_INFINITY;
  const slowLookup = (_name: string, ...rest: unknown[]): void => {
    setTimeout(() => {
      answeredAt = performance.now();
      Reflect.apply(lookup, dns, ['127.0.0.1', ...rest]);
    }, 600);
  };
  const spy = vi.spyOn(dns, 'lookup').mockImplementation(slowLookup);
  onTestFinished(() => spy.mockRestore());

  await using _node = await Holdfast.open({ ...quick, dataDir: directory.path, listen: `localhost:${port}` });

  expect(performance.now() - answeredAt).toBeGreaterThan(950);
});
