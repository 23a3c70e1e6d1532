import { randomBytes } from 'node:crypto';
import { chmod, lstat, mkdir, open, readdir, readFile, rm } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { renamePath } from '../busy-files.ts';
import { syncDirectory, syncFile } from '../descriptor-sync.ts';
import { StorageError } from '../errors.ts';
import { codeOf, toStorageError } from '../translate-error.ts';
import { checkWindowsPath } from './windows-path.ts';

/** The paths in a data directory. */
export interface Layout {
  readonly root: string;
  readonly identity: string;
  readonly watermarks: readonly [string, string];
  /** The log in LevelDB. */
  readonly log: string;
  /** The log in segments. The identity says which of the two is in force. */
  readonly segments: string;
  readonly quarantine: string;
  /** Contains the reason why this node was quarantined. The node stays quarantined while the file exists. */
  readonly verdict: string;
  readonly lock: string;
  /** The id of the process that uses the directory. The thread that does so keeps the file open. */
  readonly claim: string;
  /** The newest `TimeMark`. */
  readonly timeMark: string;
  /** Has the data of a former member while they are being deleted. */
  readonly discarded: string;
  table(number: number): string;
}

export function layoutOf(dataDir: string): Layout {
  const root = resolve(dataDir);
  const quarantine = join(root, 'quarantine');
  return {
    root,
    identity: join(root, 'identity.json'),
    watermarks: [join(root, 'watermark.a'), join(root, 'watermark.b')],
    log: join(root, 'log'),
    segments: join(root, 'segments'),
    quarantine,
    verdict: join(quarantine, 'verdict.json'),
    lock: join(root, 'lock'),
    // These names begin with a dot, so that older versions, which ignore such files, accept the directory.
    claim: join(root, '.claim'),
    timeMark: join(root, '.time'),
    discarded: join(root, '.discarded'),
    table: (number) => join(root, `table-${number}`),
  };
}

/** The numbers of all table directories, in ascending order. */
export async function tableNumbers(layout: Layout): Promise<readonly number[]> {
  const names = await readdir(layout.root);
  return names
    .flatMap((name) => (/^table-\d+$/.test(name) ? [Number.parseInt(name.slice(6), 10)] : []))
    .sort((a, b) => a - b);
}

const ownerOnly = 0o700;
const othersWrite = 0o002;

/** Names that may exist in a directory before a node uses it. */
const harmless =
  /^(\..*|lost\+found|desktop\.ini|Thumbs\.db|\$RECYCLE\.BIN|System Volume Information|lock|quarantine)$/;
const ours = /^(identity\.json.*|watermark\.[ab]|log|segments|table-\d+)$/;
/** Names that only this package creates. `log`, in contrast, also exists in /var. */
const oursAlone = /^(identity\.json|watermark\.[ab])$/;

/**
 * Creates the data directory, or checks the existing one. It rejects links, files, and directories with other content.
 * An existing directory is closed to other users. If that is impossible because it belongs to another user, it is
 * rejected if everybody may write to it.
 */
export async function prepareDirectory(layout: Layout): Promise<void> {
  checkWindowsPath(layout.root);
  try {
    await makeDirectories(layout.root, (path) => mkdir(path, { mode: ownerOnly }));
    const mode = await checkDirectory(layout);
    if ((mode & 0o777) !== ownerOnly) await tighten(layout.root, mode);
  } catch (error) {
    throw toStorageError(error, layout.root);
  }
}

/** Rejects links, files, and directories with other content, and changes nothing. Returns the mode of the directory. */
export async function checkDirectory(layout: Layout): Promise<number> {
  const found = await lstat(layout.root);
  if (!found.isDirectory()) {
    const kind = found.isSymbolicLink() ? 'a symbolic link' : 'not a directory';
    throw new StorageError('DATA_DIR_UNSAFE', `${layout.root} is ${kind}: name the directory itself`);
  }
  const names = await readdir(layout.root);
  const foreign = names.find((name) => !harmless.test(name) && !ours.test(name));
  if (foreign !== undefined && !names.some((name) => oursAlone.test(name))) {
    const message = `${layout.root} holds other files (${foreign}): give the node an empty directory`;
    throw new StorageError('DATA_DIR_UNSAFE', message);
  }
  return found.mode;
}

/**
 * Creates a directory and its missing parents. The recursive `mkdir` of Node reports a missing directory when the file
 * system is read-only or full, so it is not used.
 */
export async function makeDirectories(path: string, make: (path: string) => Promise<unknown>): Promise<void> {
  const makeOne = async (): Promise<void> => {
    try {
      await make(path);
    } catch (error) {
      // Another process may have created it at the same time.
      if (isMissing(error) || !(await exists(path))) throw error;
    }
  };
  try {
    await makeOne();
  } catch (error) {
    const above = dirname(path);
    if (!isMissing(error) || above === path) throw error;
    await makeDirectories(above, make);
    await makeOne().catch(async (cause: unknown) => {
      // Windows reports a path below a file as missing, where other systems say `ENOTDIR`.
      if (!isMissing(cause) || !(await lstat(above)).isFile()) throw cause;
      throw new StorageError('DATA_DIR_UNSAFE', `${above} is not a directory: check the path`, cause);
    });
  }
}

/** Creates a directory inside the data directory, unless it exists. Returns its path. */
export async function makeDirectory(path: string): Promise<string> {
  await mkdir(path, { recursive: true, mode: ownerOnly });
  return path;
}

async function tighten(root: string, mode: number): Promise<void> {
  try {
    await chmod(root, ownerOnly);
  } catch (error) {
    if ((mode & othersWrite) === 0) return;
    const message = `${root} belongs to another user and anybody may write to it: a node's directory must be its own`;
    throw new StorageError('DATA_DIR_UNSAFE', message, error);
  }
}

/**
 * Makes the name of `path` durable, and those of all directories above it, which may be just as new. One that this
 * process cannot read or sync was not created by it.
 */
export async function syncAncestors(path: string): Promise<void> {
  for (let below = path; dirname(below) !== below; below = dirname(below)) {
    try {
      await syncDirectory(dirname(below));
    } catch (error) {
      if (codeOf(error) === 'EIO') throw error;
    }
  }
}

/** Replaces a file atomically: after a crash, either the old or the new content is there. */
export async function replaceFile(path: string, text: string): Promise<void> {
  const temporary = `${path}.${randomBytes(4).toString('hex')}.new`;
  try {
    const handle = await open(temporary, 'wx', 0o600);
    try {
      await handle.writeFile(text);
      await syncFile(handle);
    } finally {
      await handle.close();
    }
    await renamePath(temporary, path);
    await syncDirectory(dirname(path));
  } catch (error) {
    await rm(temporary, { force: true });
    throw error;
  }
}

/** Whether `path` exists, even as a dangling link. */
export async function exists(path: string): Promise<boolean> {
  try {
    await lstat(path);
    return true;
  } catch (error) {
    if (isMissing(error)) return false;
    throw error;
  }
}

/** The content of a file, or undefined if it does not exist. */
export async function readText(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, 'utf8');
  } catch (error) {
    if (isMissing(error)) return undefined;
    throw error;
  }
}

export const noNodeData = (root: string): StorageError =>
  new StorageError('DATA_DIR_UNSAFE', `${root} holds no data of a node: check the path`);

export const isMissing = (error: unknown): boolean => codeOf(error) === 'ENOENT';
