import { expect, it } from 'vitest';
import { withoutSlowStarts } from '../slow-starts.ts';

const notice = '(node:1) HoldfastWarning: node a is not ready after 5000 ms: no leader; still trying, for up to 30 s';
const hint = '(Use `bun --trace-warnings ...` to show where the warning was created)';

it('removes the notice of a slow start and nothing else, with or without a final line break', () => {
  for (const text of [notice, `${notice}\n${hint}`]) {
    expect(withoutSlowStarts(text)).toBe('');
    expect(withoutSlowStarts(`${text}\nan error\n`)).toBe('an error\n');
  }
});
