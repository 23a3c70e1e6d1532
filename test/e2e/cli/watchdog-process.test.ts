import { expect, it } from 'vitest';
import { WatchdogProcess } from '../../../src/cli/run/watchdog-process.ts';

// The owner asks for the clock again after the first report, which may be old. A report that it has not asked for would pass
// for the answer, and deadlines would be early by the time for which both have waited.
it('a watchdog that is still starting passes on only the reports that its owner has asked for', async () => {
  const watchdog = new WatchdogProcess();
  const kinds: string[] = [];
  watchdog.onReport = ({ kind }) => void kinds.push(kind);
  const deadline = { monotonicMs: 0, uptimeMs: 0, wallMs: 0 };

  watchdog.send({ kind: 'clock' });
  watchdog.send({ kind: 'run', command: 'never-started', args: [], environment: {}, graceMs: 0, deadline });
  await watchdog.closed;

  expect(kinds).toEqual(['clock', 'exited']);
});
