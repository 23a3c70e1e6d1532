import { fstatSync } from 'node:fs';
import { convertProcessSignalToExitCode, styleText } from 'node:util';
import { endProcess } from './process-end.ts';
import { visible, visibleJson } from './visible.ts';

const closing = new AbortController();

/** Aborts when standard output is closed, for example because its reader was `head`. Commands that print end then. */
export const outputClosed: AbortSignal = closing.signal;

/** How a write fails after the reader has ended. Windows can say `EOF`, and macOS `ENOTCONN`. */
const readerGoneCodes: ReadonlySet<unknown> = new Set(['EPIPE', 'ECONNRESET', 'EOF', 'ENOTCONN']);

let failure: Error | undefined;
let isHungUp = false;

/**
 * Why the output is incomplete, such as a full disk. A reader that closes the pipe early does not count as a failure.
 */
export const outputFailure = (): Error | undefined => failure;

/**
 * Handles write errors of the standard streams. The handlers must not write anything: that would fail again, and cause
 * an endless loop.
 */
export function superviseOutput(): void {
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (isTerminalGone(1, error)) return hangUp();
    if (!readerGoneCodes.has(error.code)) failure ??= error;
    closing.abort();
  });
  process.stderr.on('error', (error: NodeJS.ErrnoException) => {
    // Other errors of standard error are ignored, because an unread message must not end a command that runs under a
    // lock.
    if (isTerminalGone(2, error)) hangUp();
  });
}

/**
 * Whether the error means that the terminal is closed. `isTTY` is not used, because it is false if the terminal was
 * closed before the program started. A failing disk also reports EIO.
 */
const isTerminalGone = (descriptor: number, error: NodeJS.ErrnoException): boolean =>
  error.code === 'EIO' && fstatSync(descriptor).isCharacterDevice();

/**
 * Ends the program as the system does when a terminal closes. The system sends no SIGHUP to processes in other
 * sessions.
 */
function hangUp(): void {
  if (isHungUp) return;
  isHungUp = true;
  if (!process.emit('SIGHUP', 'SIGHUP')) endProcess(convertProcessSignalToExitCode('SIGHUP'));
}

/** Prints the result of a command on standard output. */
export const print = (text: string): void => {
  process.stdout.write(`${text}\n`);
};

/**
 * Prints a table. Without rows, people on a terminal read what is missing, and programs that read a pipe get the header.
 */
export const printTable = (
  table: string,
  { isEmpty, empty }: { readonly isEmpty: boolean; readonly empty: string },
): void => print(isEmpty && process.stdout.isTTY ? empty : table);

export const printJson = (value: unknown): void => print(visibleJson(value));

/** Prints a message for the user on standard error. It is never part of a result, and can contain texts of others. */
export const printError = (text: string): void => {
  process.stderr.write(`holdfast: ${text.split('\n').map(visible).join('\n')}\n`);
};

/**
 * Resolves to true when the reader has taken all output, and to false when it has closed the pipe. A pipe holds only 64
 * KiB. The rest waits in this process, and would be lost if the process exited.
 */
export const outputTaken = async (): Promise<boolean> => await isFlushed(process.stdout);

/** Waits for both streams, like `outputTaken`. The process can exit afterwards. */
export async function outputFlushed(): Promise<void> {
  await Promise.all([process.stdout, process.stderr].map(isFlushed));
}

const isFlushed = (stream: NodeJS.WriteStream): Promise<boolean> =>
  new Promise((resolve) => {
    // An empty write is avoided if nothing is buffered, because it could fail on a stream that was never used. Pending
    // errors are reported before `setImmediate` runs.
    if (stream.writableLength === 0) setImmediate(() => resolve(!outputClosed.aborted));
    else stream.write('', (error) => resolve(error === undefined || error === null));
  });

/** Flags that decide whether a command reports its progress to a person. */
export interface ReportFlags {
  readonly quiet?: boolean;
  readonly json?: boolean;
}

/** Whether standard error is a terminal, and the user did not ask for silence or JSON. */
export const isReporting = ({ quiet, json }: ReportFlags): boolean =>
  process.stderr.isTTY === true && quiet !== true && json !== true;

const formats = { heading: 'bold', good: 'green', warning: 'yellow', bad: 'red', quiet: 'dim' } as const;

/** What a coloured text means. The same colour means the same thing in all commands. */
export type Style = keyof typeof formats;

/** Colours text for a stream, if it is a terminal with colours. `NO_COLOR` and `FORCE_COLOR` take precedence. */
export const styled = (style: Style, text: string, stream: NodeJS.WriteStream = process.stdout): string =>
  text === '' ? text : styleText(formats[style], text, { stream });
