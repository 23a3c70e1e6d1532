#!/usr/bin/env node
/** The process of the command `holdfast`. */

import { setTimeout as pause } from 'node:timers/promises';
import { runProgram } from './index.ts';
import { exitCodes } from './output/exit-codes.ts';
import { outputFailure, outputFlushed, printError, superviseOutput } from './output/output.ts';
import { endProcess } from './output/process-end.ts';

/** Time limit for printing the message of an uncaught exception. The program must not continue for long after it. */
const lastWordsMs = 1_000;

superviseOutput();
process.on('uncaughtException', fail);
const exitCode = await runProgram();
await outputFlushed();
const lost = outputFailure();
if (lost !== undefined) {
  printError(`standard output cannot be written: ${lost.message}`);
  await outputFlushed();
}
endProcess(lost === undefined || exitCode !== 0 ? exitCode : exitCodes.output);

function fail(error: Error): void {
  printError(error.stack ?? error.message);
  void Promise.race([outputFlushed(), pause(lastWordsMs)]).finally(() => endProcess(exitCodes.internal));
}
