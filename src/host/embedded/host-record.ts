import { type BigIntStats, readFileSync, statSync } from 'node:fs';
import { readFile, stat, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { z } from 'zod';
import { removePath, renamePath } from '../../../storage/index.ts';
import { decode, schemaOf } from '../../gateway/index.ts';

/**
 * What the process that hosts the node of a data directory tells the others, in a file of the directory. It only shows
 * them the way: who hosts the node is decided by the lock of the directory.
 */
export interface HostRecord {
  readonly pid: number;
  readonly nodeId: string;
  /** Device and inode of the data directory. A copy of the directory has others. */
  readonly directory: string;
  /** Where the node serves other processes. Absent while it starts. */
  readonly socket?: string | undefined;
  /** The options that decide which cluster it will belong to. Present while it belongs to none. */
  readonly founding?: Founding | undefined;
  /** Hashes of the options of the node, by name. A record that a release up to 0.4.0 has left has none. */
  readonly options?: Readonly<Record<string, string>> | undefined;
}

interface Founding {
  readonly members?: Readonly<Record<string, string>> | undefined;
  readonly join: boolean;
  readonly sealed: boolean;
}

const schema = schemaOf<HostRecord>()(
  z.object({
    pid: z.int(),
    nodeId: z.string(),
    directory: z.string(),
    socket: z.string().optional(),
    options: z.record(z.string(), z.string()).optional(),
    founding: z
      .object({ members: z.record(z.string(), z.string()).optional(), join: z.boolean(), sealed: z.boolean() })
      .optional(),
  }),
);

// The name begins with a dot, so that earlier versions ignore the file.
const pathIn = (dataDir: string): string => join(resolve(dataDir), '.host');

/** The record of the present or last host. Undefined if there is none, and for one that was copied with its directory. */
export async function readHostRecord(dataDir: string): Promise<HostRecord | undefined> {
  const text = await readFile(pathIn(dataDir), 'utf8').catch(() => '');
  const found = schema.safeParse(valueIn(text));
  return found.success && found.data.directory === (await directoryId(dataDir)) ? found.data : undefined;
}

/** Like `readHostRecord`, without waiting for the thread pool. Only for a thread that runs neither node nor application. */
export function readHostRecordSync(dataDir: string): HostRecord | undefined {
  try {
    const record = decode(schema, JSON.parse(readFileSync(pathIn(dataDir), 'utf8')));
    return record.directory === idOf(statSync(dataDir, { bigint: true })) ? record : undefined;
  } catch {
    return undefined;
  }
}

/** Only the process that has locked the directory may call this. */
export async function writeHostRecord(dataDir: string, given: Omit<HostRecord, 'directory'>): Promise<void> {
  const path = pathIn(dataDir);
  await writeFile(`${path}.new`, JSON.stringify({ ...given, directory: await directoryId(dataDir) }), { mode: 0o600 });
  await renamePath(`${path}.new`, path);
}

/** Only the process that has locked the directory may call this. */
export const removeHostRecord = (dataDir: string): Promise<void> => removePath(pathIn(dataDir));

const directoryId = async (dataDir: string): Promise<string> => idOf(await stat(dataDir, { bigint: true }));

const idOf = ({ dev, ino }: BigIntStats): string => `${dev}:${ino}`;

function valueIn(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
