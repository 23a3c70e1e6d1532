import { crc32 } from 'node:zlib';
import { corrupt, StorageError } from '../errors.ts';
import type { Identity } from '../store.ts';
import { codeOf } from '../translate-error.ts';
import { exists, isMissing, type Layout, layoutOf, readText, replaceFile, tableNumbers } from './layout.ts';

const identityFormat = 1;
/** The format of unreleased builds with another kind of segment files. It must not be reused. */
const segmentFormat = 2;
/** Has a feature level. Data of feature level 1 keeps format 1. */
const levelFormat = 3;
/** Has a feature level, and names the log that is in force. */
const namedLogFormat = 4;

/**
 * Reads the identity of the directory; undefined if the directory is empty. Throws if the identity is damaged or
 * belongs to another node.
 */
export async function readIdentity(
  layout: Layout,
  { nodeId, levelMax }: { readonly nodeId: string; readonly levelMax: number },
): Promise<Identity | undefined> {
  const text = await readText(layout.identity);
  if (text === undefined) {
    await refuseOrphans(layout);
    return undefined;
  }
  const identity = parseIdentity(layout.identity, text);
  if (identity.nodeId !== nodeId) {
    // A single node that was opened without an id is called "node".
    const growth =
      identity.nodeId === 'node'
        ? '. If you are growing a single node into a cluster, keep "node" as its id: see "From one node to three" in docs/administration.md'
        : '';
    const remedy = `check the path and the volume of the data directory, then the node id. Keep the data${growth}`;
    const message = `${layout.root} belongs to node ${identity.nodeId}, not to ${nodeId}: ${remedy}`;
    throw new StorageError('WRONG_NODE', message);
  }
  if (identity.level !== undefined && identity.level > levelMax) {
    throw newer(`${layout.identity} has data of feature level ${identity.level}; this version knows up to ${levelMax}`);
  }
  return identity;
}

const newer = (found: string): StorageError =>
  new StorageError('NEWER_FORMAT', `${found}: the data is left as it is; start the version that wrote it`);

/** The identity is durable when the promise resolves. */
export async function writeIdentity(layout: Layout, identity: Identity): Promise<void> {
  const fields = fieldsOf(identity);
  await replaceFile(layout.identity, `${JSON.stringify({ ...fields, check: checkOf(identity) }, null, 2)}\n`);
}

/** Covers all fields, so that a flipped bit cannot turn it into another node or an earlier run. */
const checkOf = (identity: Identity): number => crc32(JSON.stringify(Object.values(fieldsOf(identity))));

/** The fields of the oldest format that can hold `identity`. The checksum depends on their order. */
function fieldsOf({ clusterId, nodeId, incarnation, run, level, log }: Identity): Fields {
  const common = { clusterId: clusterId ?? null, nodeId, incarnation, run };
  if (level === undefined) return { format: identityFormat, ...common };
  return log === undefined
    ? { format: levelFormat, level, ...common }
    : { format: namedLogFormat, level, log, ...common };
}

/** Data without an identity must not be treated as an empty node, because the node may have voted. */
async function refuseOrphans(layout: Layout): Promise<void> {
  for (const path of [...(await dataPathsOf(layout)), layout.verdict]) {
    if (!(await exists(path))) continue;
    const message = `${layout.identity} is missing although ${path} is there: put it back, or see "A disk is lost" in docs/backup.md`;
    throw new StorageError('IDENTITY_LOST', message);
  }
}

async function dataPathsOf(layout: Layout): Promise<readonly string[]> {
  const tables = (await tableNumbers(layout)).map((number) => layout.table(number));
  return [layout.log, layout.segments, ...layout.watermarks, ...tables];
}

/** Whether a directory has any part of a log or a lock table, whatever its identity says. */
export async function hasDataFiles(dataDir: string): Promise<boolean> {
  const paths = await dataPathsOf(layoutOf(dataDir));
  return (await Promise.all(paths.map(exists))).includes(true);
}

function parseIdentity(path: string, text: string): Identity {
  const fields = parseFields(path, text);
  const { format, clusterId, nodeId, incarnation, run, check, level, log } = fields;
  if (format === segmentFormat) {
    const origin = 'it was written by an unreleased build that kept the log in segment files';
    const way = 'keep using that build, or replace this member with an empty directory';
    throw new StorageError(
      'NEWER_FORMAT',
      `${path} has format ${format}: ${origin}, which this version cannot read: ${way}`,
    );
  }
  if (typeof format === 'number' && format > namedLogFormat) {
    throw newer(`${path} has format ${format}; this version reads up to ${namedLogFormat}`);
  }
  const isWhole =
    fitsFormat(fields) &&
    (clusterId === null || (typeof clusterId === 'string' && clusterId !== '')) &&
    typeof nodeId === 'string' &&
    typeof incarnation === 'string' &&
    /^[0-9a-f]{32}$/.test(incarnation) &&
    typeof run === 'number' &&
    Number.isSafeInteger(run) &&
    run >= 0;
  if (!isWhole) throw corrupt(`${path} does not hold an identity`);
  const common = { clusterId: clusterId ?? undefined, nodeId, incarnation, run };
  const identity: Identity = isLevel(level) ? { ...common, level, ...(log === 'segments' && { log }) } : common;
  if (check !== checkOf(identity)) throw corrupt(`${path} fails its checksum: it was edited or damaged`);
  return identity;
}

function fitsFormat({ format, level, log }: Fields): boolean {
  if (format === namedLogFormat) return isLevel(level) && log === 'segments';
  if (format === levelFormat) return isLevel(level) && log === undefined;
  return format === identityFormat && level === undefined && log === undefined;
}

const isLevel = (value: unknown): value is number =>
  typeof value === 'number' && Number.isSafeInteger(value) && value > 1;

type Fields = Readonly<
  Partial<Record<'format' | 'clusterId' | 'nodeId' | 'incarnation' | 'run' | 'check' | 'level' | 'log', unknown>>
>;

function parseFields(path: string, text: string): Fields {
  try {
    const value: unknown = JSON.parse(text);
    if (typeof value === 'object' && value !== null) return value;
  } catch (error) {
    throw corrupt(`${path} is not JSON`, error);
  }
  throw corrupt(`${path} does not hold an identity`);
}

/** The cluster that a data directory belongs to. `unreadable`: to an unknown one, so the data are not lost. */
export type MemberData = { readonly clusterId: string } | 'unreadable' | 'none';

/** Reads only the identity of a data directory, also while a node uses it. */
export async function memberDataIn(dataDir: string): Promise<MemberData> {
  return memberDataOf(await readText(layoutOf(dataDir).identity));
}

/** The id of the member whose data the directory has, if any. Rejects if data may be there, but cannot be read. */
export async function memberIdIn(dataDir: string): Promise<string | undefined> {
  const layout = layoutOf(dataDir);
  try {
    const text = await readText(layout.identity);
    if (text === undefined) return void (await refuseOrphans(layout));
    const { clusterId, nodeId } = parseIdentity(layout.identity, text);
    return clusterId === undefined ? undefined : nodeId;
  } catch (error) {
    if (isMissing(error) || codeOf(error) === 'ENOTDIR') return undefined;
    throw error;
  }
}

/** Like `memberDataIn`, for the text of an identity, which is undefined if there is no such file. */
export function memberDataOf(text: string | undefined): MemberData {
  if (text === undefined) return 'none';
  try {
    const identity: unknown = JSON.parse(text);
    if (typeof identity !== 'object' || identity === null || !('clusterId' in identity)) return 'unreadable';
    const { clusterId } = identity;
    if (clusterId === null) return 'none';
    return typeof clusterId === 'string' ? { clusterId } : 'unreadable';
  } catch {
    return 'unreadable';
  }
}
