import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { lineOf, reportIn, type WatchdogReport } from '../../src/cli/watchdog/protocol.ts';
import { anyText } from '../formats/any-text.ts';

it('a message of the watchdog is one line, whichever characters a name or an argument has', async () => {
  await fc.assert(
    fc.asyncProperty(anyText, async (text) => {
      const report: WatchdogReport = { kind: 'failed', code: 'ENOENT', text };

      const lines = await Readable.from(createInterface({ input: Readable.from([lineOf(report)]) })).toArray();

      expect(lines.map(reportIn)).toEqual([report]);
    }),
    { examples: [['a\u2028b\u2029c']] },
  );
});
