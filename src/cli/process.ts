import { setTimeout as pause } from 'node:timers/promises';
import { runProgram } from './index.ts';
import { endBackgroundOutput, writeErrorsInBackground } from './output/background-output.ts';
import { exitCodes } from './output/exit-codes.ts';
import { outputFailure, outputFlushed, printError, superviseOutput } from './output/output.ts';
import { endProcess } from './output/process-end.ts';

/** Time limit for printing the message of an uncaught exception. The program must not continue for long after it. */
const lastWordsMs = 1_000;

/** Time limit for the last lines of a node's log. Its supervisor waits for the exit. */
const lastLinesMs = 2_000;

/** Runs the command, and ends the process. */
export async function runProcess(): Promise<void> {
  superviseOutput();
  if (process.argv[2] === 'serve' || process.argv[2] === 'sidecar') writeErrorsInBackground();
  process.on('uncaughtException', fail);
  const exitCode = await runProgram();
  await outputFlushed();
  const lost = outputFailure();
  if (lost !== undefined) {
    printError(`standard output cannot be written: ${lost.message}`);
    await outputFlushed();
  }
  await endBackgroundOutput(lastLinesMs);
  endProcess(lost === undefined || exitCode !== 0 ? exitCode : exitCodes.output);
}

function fail(error: Error): void {
  printError(error.stack ?? error.message);
  const printed = Promise.race([outputFlushed(), pause(lastWordsMs)]);
  void Promise.all([printed, endBackgroundOutput(lastWordsMs)]).finally(() => endProcess(exitCodes.internal));
}
