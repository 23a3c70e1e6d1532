/**
 * The gRPC headers of streams. A node ends a stream whose introduction has a further field, but it ignores unknown
 * headers. So new facts are announced here.
 */

import { Metadata } from '@grpc/grpc-js';
import type { LevelRange } from '../../commands/index.ts';
import type { Hello, NamedLeader, Refused, ServerHello } from '../transport.ts';
import { decodeLeader, encodeLeader } from './handshake.ts';

/** The headers of a stream, in either direction. */
export function headersWith(levels: LevelRange | undefined): Metadata {
  const headers = new Metadata();
  if (levels !== undefined) headers.set(names.levels, textOfLevels(levels));
  return headers;
}

/** The levels that the other side announces. Undefined if it announces none, or nothing valid. */
export function levelsIn(headers: Metadata): LevelRange | undefined {
  const [value] = headers.get(names.levels);
  return levelsOfText(String(value));
}

export const textOfLevels = ({ min, max }: LevelRange): string => `${min}-${max}`;

export function levelsOfText(text: string): LevelRange | undefined {
  const [, min, max] = /^([1-9]\d{0,5})-([1-9]\d{0,5})$/.exec(text) ?? [];
  const levels = { min: Number(min), max: Number(max) };
  return levels.min <= levels.max ? levels : undefined;
}

export const addToken = (headers: Metadata, token: string): void => headers.set(names.token, `${scheme}${token}`);

export function tokenIn(headers: Metadata): string | undefined {
  const [value] = headers.get(names.token);
  return typeof value === 'string' && value.startsWith(scheme) ? value.slice(scheme.length) : undefined;
}

/** The headers that go before a refusal. Undefined if it needs none. */
export function headersBefore({ leader, leaderTerm }: Refused): Metadata | undefined {
  if (leader === undefined && leaderTerm === undefined) return undefined;
  const headers = new Metadata();
  if (leader !== undefined) headers.set(names.leader, encodeLeader(leader));
  if (leaderTerm !== undefined) headers.set(names.leaderTerm, String(leaderTerm));
  return headers;
}

/** The leader that the other side names before a refusal. Undefined if it names none, or nothing valid. */
export function leaderIn(headers: Metadata): NamedLeader | undefined {
  const [value] = headers.get(names.leader);
  return Buffer.isBuffer(value) ? decodeLeader(value) : undefined;
}

/** The term in which the other side says that it leads. Undefined if it names none, or nothing valid. */
export function leaderTermIn(headers: Metadata): number | undefined {
  const [value] = headers.get(names.leaderTerm);
  return typeof value === 'string' && /^[1-9]\d{0,14}$/.test(value) ? Number(value) : undefined;
}

/** Nodes that accept bulk connections say so in the headers of the control stream. */
export const announceBulk = (headers: Metadata): void => headers.set(names.bulk, bulkVersion);

/** The headers of a node that accepts a client. */
export function headersOfServer({ levels, checksAnswers }: ServerHello): Metadata {
  const headers = headersWith(levels);
  // Without it, a client of 0.11.0 lets no write carry a release.
  headers.set(names.carriesReleases, '1');
  if (checksAnswers === true) headers.set(names.checksAnswers, '1');
  return headers;
}

export const serverFactsIn = (headers: Metadata): Omit<ServerHello, 'clusterId' | 'nodeId'> => ({
  levels: levelsIn(headers),
  checksAnswers: headers.get(names.checksAnswers)[0] === '1',
});

/** Names the process that the caller hopes to have reached. */
export const askForProcess = (headers: Metadata, process: Hello): void => headers.set(names.process, bytesOf(process));

export function isAskedFor(headers: Metadata, process: Hello): boolean {
  const [value] = headers.get(names.process);
  return Buffer.isBuffer(value) && value.equals(bytesOf(process));
}

const bytesOf = ({ nodeId, incarnation, boot }: Hello): Buffer => Buffer.from(`${nodeId}@${incarnation} ${boot}`);

const names = {
  levels: 'holdfast-levels',
  token: 'authorization',
  leader: 'holdfast-leader-bin',
  leaderTerm: 'holdfast-leader-term',
  carriesReleases: 'holdfast-carries-releases',
  checksAnswers: 'holdfast-checks-answers',
  bulk: 'holdfast-bulk',
  process: 'holdfast-process-bin',
} as const;

/** As HTTP defines it for bearer tokens. */
const scheme = 'Bearer ';

const bulkVersion = '1';
