import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { refusal } from '../e2e/refusal.ts';

/** A command whose words are accepted ends at this address, before it connects. */
const run = (line: string) => refusal(line.split(' '), { HOLDFAST_ENDPOINTS: 'no-port' });

describe.each(['lock', 'elect'])('holdfast %s', (command) => {
  it.each([
    ['x ./build.sh --quiet', '--quiet'],
    ['--ttl 5s x rsync --json a b', '--json'],
    ['x ./build.sh --ttl=s3cr3t', '--ttl'],
    ['x ./build.sh --ttl', '--ttl'],
    ['x token --token-file token', '--token-file'],
    ['--token s3cr3t x ./build.sh --quiet', '--quiet'],
    ['x psql -h db1', '-h'],
    ['x du -s -h', '-h'],
    ['x ./build.sh --help', '--help'],
  ])('%s is refused for %s', async (words, flag) => {
    const { code, stderr } = await run(`${command} ${words}`);

    expect(code).toBe(64);
    expect(stderr).toMatch(new RegExp(`^holdfast: ${flag} follows the program, .*, and -- before the program\n$`));
    expect(stderr).not.toContain('s3cr3t');
  });

  it.each([
    'x ./build.sh all',
    '--ttl 5s x --grace 1s --quiet ./build.sh',
    'x --ttl=5s head -5 -',
    'x --quiet -- psql -h db1 --quiet',
  ])('%s is accepted', async (words) => {
    expect((await run(`${command} ${words}`)).stderr).toContain('no-port');
  });

  it.each(['-h', 'x --help', '--ttl 5s x -h', '-h x psql'])('%s prints the help', async (words) => {
    const output = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
    onTestFinished(() => output.mockRestore());

    expect(await run(`${command} ${words}`)).toEqual({ code: 0, stderr: '' });
    expect(output).toHaveBeenCalledWith(expect.stringContaining(`Usage: holdfast ${command}`));
  });
});
