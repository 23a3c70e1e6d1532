import { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { endProcess } from '../output/process-end.ts';
import { commandIn, controlPipe, forwardedSignals, lineOf, reportsPipe } from './protocol.ts';
import { Watchdog } from './watchdog.ts';

// The watchdog is a separate program, because it must outlive the process that started it.

/** Time limit for printing an error. A blocked reader must not keep a failed watchdog running. */
const lastWordsMs = 1_000;

const control = new Socket({ fd: controlPipe, readable: true, writable: false });
const reports = new Socket({ fd: reportsPipe, readable: false, writable: true });
const watchdog = new Watchdog(
  (report) => void reports.write(lineOf(report)),
  () => reports.end(() => endProcess(0)),
);

// The parent may end at any time. The end of its commands shows that.
control.on('error', () => control.destroy());
reports.on('error', () => reports.destroy());
control.once('close', () => watchdog.orphaned());
createInterface({ input: control }).on('line', (line) => watchdog.take(commandIn(line)));

// Signals to the whole process group also reach the command and the parent. The watchdog ignores them and stays until
// both have ended.
for (const signal of forwardedSignals) process.on(signal, () => undefined);

process.on('uncaughtException', (error) => {
  watchdog.abandon();
  const end = (): void => endProcess(70);
  setTimeout(end, lastWordsMs);
  process.stderr.on('error', end);
  process.stderr.write(`holdfast: watchdog: ${error.message}; the command was killed\n`, end);
});
