import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { backupLines, headOf, readBackup } from '../../backup/index.ts';
import { codeOf, messageOf } from '../../platform/index.ts';
import { type ClientFlags, connectToRead, connectWith } from '../common/connect.ts';
import { CommandFailure, exitCodes, usageFailure } from '../output/exit-codes.ts';
import { print, printError, printJson } from '../output/output.ts';
import { printBackup, writeBackupFile } from './backup-file.ts';
import { isFileError, linesOfFile, standardStream } from './backup-input.ts';
import type { PreviousFile } from './previous-backup.ts';

export interface BackupFlags extends ClientFlags {
  readonly json?: boolean;
  /** Takes what the connected node has, without a quorum. */
  readonly local?: boolean;
  /** Reads the data of a stopped node, without a connection. */
  readonly dataDir?: string;
}

/** Writes a backup of the cluster to a file, or to standard output. */
export async function backUp(path: string, flags: BackupFlags): Promise<void> {
  const { dataDir } = flags;
  if (path === standardStream && process.stdout.isTTY) {
    throw usageFailure(
      'a backup contains secrets, so it is not shown on a terminal: name a file, or redirect the output',
    );
  }
  await keep(path, dataDir === undefined ? await linesOfCluster(flags) : await linesOnDisk(dataDir, path), flags);
}

async function linesOfCluster(flags: BackupFlags): Promise<readonly string[]> {
  const lines: string[] = [];
  await using client = await connectToRead(flags);
  for await (const line of client.backup({ consistency: flags.local === true ? 'local' : 'linearizable' })) {
    lines.push(line);
  }
  return lines;
}

/** Only this needs the modules of a node. */
async function linesOnDisk(dataDir: string, path: string): Promise<readonly string[]> {
  const { backupOfStoppedNode } = await import('../../host/embedded/index.ts');
  const near = path === standardStream ? join(tmpdir(), 'backup') : path;
  const { clusterId, page, nodeId, isOutlived } = await backupOfStoppedNode(dataDir, near).catch((cause: unknown) => {
    // Errors about the data have a code of the library. Those of the system are about the place for their copy.
    if (!isFileError(cause)) throw cause;
    const reason = codeOf(cause) === 'ENOENT' ? 'does not exist' : `cannot be written to (${codeOf(cause)})`;
    throw new CommandFailure(exitCodes.output, `the backup was not written: the directory ${dirname(near)} ${reason}`);
  });
  if (isOutlived) printError(outlivedWarning(nodeId));
  return [...backupLines(headOf(page, { clusterId, writtenMs: Date.now() }), page.facts)];
}

/** Checks that the lines can be restored, writes them, and says what they contain. */
async function keep(path: string, lines: readonly string[], { json }: { readonly json?: boolean }): Promise<void> {
  const { head, facts } = await readBackup(lines).catch((cause: unknown) => {
    const text = `this backup could not be restored, so it was not written: ${messageOf(cause)}`;
    throw new CommandFailure(exitCodes.internal, text, { cause });
  });
  if (path === standardStream) return await printBackup(lines);
  const previous = await writeBackupFile(path, lines);
  if (previous !== undefined) printError(warningOf(path, previous, head.clusterId));
  const count = (wanted: string): number => facts.filter(({ kind }) => kind === wanted).length;
  const counts = { registers: count('register'), limits: count('limit'), holds: count('hold'), leases: count('lease') };
  const { clusterId, term, index, time } = head;
  if (json === true) return printJson({ file: path, clusterId, term, index, time, ...counts, previous });
  const { registers, limits, holds, leases } = counts;
  const leased = leases > 0 ? `, ${leases} leases` : '';
  print(
    `${path}: ${registers} registers, ${limits} limits of semaphores${leased} and ${holds} sticky holds at term ${term}, index ${index}`,
  );
}

const outlivedWarning = (nodeId: string): string =>
  `warning: these data are sound, but quarantined, because another process has gone on as node ${nodeId}. ` +
  'Newer data may exist: compare the term and index with those of the other disks';

const warningOf = (path: string, { file, clusterId }: PreviousFile, ownClusterId: string): string =>
  clusterId === null
    ? `warning: ${path} could not be read as a backup, so it is kept as ${file}. Delete that file if you do not need it`
    : `warning: ${path} was a backup of the cluster ${clusterId}, but the new one is of ${ownClusterId}. ` +
      `The previous file is kept as ${file}. If that cluster has lost its data, restore from there`;

export type UnsealFlags = RestoreFlags;

export interface RestoreFlags extends ClientFlags {
  readonly json?: boolean;
  /** False: no process of the lost cluster is running any more. */
  readonly wait: boolean;
}

/** Fills a new cluster from a backup, and unseals it. */
export async function restore(path: string, flags: RestoreFlags): Promise<void> {
  if (path === standardStream && process.stdin.isTTY) {
    throw usageFailure('expected a backup on standard input, got a terminal; for a file named -, write ./-');
  }
  await using client = await connectWith(flags);
  await client.restore(linesOfFile(path), { wait: flags.wait, onWait });
  if (flags.json === true) printJson({ restored: path });
  else print(`the cluster is restored from ${path === standardStream ? 'standard input' : path}, and open`);
}

const onWait = (ms: number): void =>
  printError(`the cluster opens in ${Math.ceil(ms / 1_000)} s, when no holder from a lost cluster remains`);

/** Opens a sealed cluster without a backup. */
export async function openSealed(flags: UnsealFlags): Promise<void> {
  await using client = await connectWith(flags);
  await client.unseal({ wait: flags.wait, onWait });
  if (flags.json === true) printJson({ isSealed: false });
  else print('the cluster is open');
}
