import { describe, expect, it } from 'vitest';
import { count, counts, optionsHelp, parseOptions, positive, someOf, toggle, UsageError } from '../../bench/options.ts';

const options = {
  windowMs: count('a window'),
  pauseMs: count('a pause', 0),
  speed: positive('a factor'),
  widths: counts('some widths'),
  faults: someOf(['kill', 'freeze'], 'the faults'),
  quick: toggle('less of all'),
};

const parse = (line: string): object => parseOptions(options, line.split(' '));

describe('the options of a suite', () => {
  it('give only the settings that are named, so that the others keep their defaults', () => {
    expect(parse('--pause-ms 0 --speed 0.5 --widths 1,256 --faults freeze,kill --quick')).toStrictEqual({
      pauseMs: 0,
      speed: 0.5,
      widths: [1, 256],
      faults: ['freeze', 'kill'],
      quick: true,
    });
  });

  it.each([
    ['--window-ms 0', '--window-ms wants a whole number of at least 1, got "0"'],
    ['--pause-ms=', '--pause-ms wants a whole number of at least 0, got ""'],
    ['--speed fast', '--speed wants a number above 0, got "fast"'],
    ['--widths 1,2.5', '--widths wants a whole number of at least 1, got "2.5"'],
    ['--faults kill,flood', '--faults has no "flood"; there are kill, freeze'],
    ['--slow', "Unknown option '--slow'"],
  ])('refuse %s', (line, message) => {
    expect(() => parse(line)).toThrow(UsageError);
    expect(() => parse(line)).toThrow(message);
  });

  it('are listed in the help with their defaults', () => {
    const help = optionsHelp<{ widths: readonly number[] }>({ widths: options.widths }, { widths: [1, 16] });

    expect(help).toMatch(/--widths LIST +some widths \(default 1,16\)/);
  });
});
