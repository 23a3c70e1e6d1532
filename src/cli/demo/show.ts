import { convertProcessSignalToExitCode } from 'node:util';
import { foregroundStopSignals } from '../common/stop-signals.ts';
import { messageFor } from '../output/exit-codes.ts';
import { outputClosed, print, printError, printJson } from '../output/output.ts';
import { type DemoOptions, runDemo } from './demo.ts';
import { LiveView } from './live-view.ts';
import { type DemoSummary, summaryText } from './summary.ts';

export interface DemoFlags {
  readonly json?: boolean;
  /** How long the workers run, in seconds. */
  readonly seconds: number;
}

/** On a terminal, the nodes and locks are shown live below the timeline. */
async function played(options: Pick<DemoOptions, 'runMs' | 'signal'>): Promise<DemoSummary> {
  if (!LiveView.isPossible(process.stdout)) return await runDemo({ ...options, say: print });
  const view = new LiveView(process.stdout);
  try {
    return await runDemo({ ...options, say: (line) => view.say(line), watch: (cluster) => view.show(cluster) });
  } finally {
    view.close();
  }
}

/** Runs the demo and prints its timeline and summary. Returns 0 only if all checks passed. */
export async function showDemo(flags: DemoFlags): Promise<number> {
  const stop = new AbortController();
  let signalled: NodeJS.Signals | undefined;
  for (const signal of foregroundStopSignals()) {
    process.on(signal, () => {
      signalled = signal;
      stop.abort();
    });
  }
  // The program must not exit immediately: the demo first removes its processes and files.
  outputClosed.addEventListener('abort', () => stop.abort());
  let summary: DemoSummary;
  try {
    summary = await played({ runMs: flags.seconds * 1_000, signal: stop.signal });
  } catch (error) {
    if (signalled !== undefined) return convertProcessSignalToExitCode(signalled);
    if (outputClosed.aborted) return 0;
    printError(`the demo did not finish: ${messageFor(error)}`);
    return 1;
  }
  print(`\n${summaryText(summary)}`);
  if (flags.json === true) printJson(summary);
  return summary.ok ? 0 : 1;
}
