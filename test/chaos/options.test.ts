import { describe, expect, it } from 'vitest';
import { parseOptions, usage } from './options.ts';

describe('the options of a chaos run', () => {
  it('default to proxies when no network is given', () => {
    expect(parseOptions([]).network).toBe('proxy');
  });

  it('choose namespaces by name', () => {
    expect(parseOptions(['--network', 'namespaces']).network).toBe('namespaces');
  });

  it('refuse an unknown network, and list the valid ones', () => {
    expect(() => parseOptions(['--network', 'pigeons'])).toThrow('--network takes proxy or namespaces, not "pigeons"');
  });

  it('are all in the help', () => {
    const { help: _, kinds: __, allowMissing: ___, ...rest } = parseOptions([]);

    for (const name of [...Object.keys(rest), 'faults', 'allow-missing']) expect(usage).toContain(`--${name}`);
  });
});
