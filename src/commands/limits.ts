/**
 * The limits of the lock table. They affect which commands are refused, so they must be equal on all nodes of a
 * cluster. Otherwise the tables would diverge.
 */
export interface TableLimits {
  /** An acquire of a session with this many holds is refused. Waiters that are granted later can exceed the limit. */
  readonly holdsPerSessionMax: number;
  readonly waitersPerSessionMax: number;
  /** With this many stored answers, a session's requests that add something are refused. With twice as many, all are. */
  readonly answersPerSessionMax: number;
  /**
   * Maximum number of revoked holds that are stored for a session until it has been notified. Beyond it, the one with the
   * lowest token is deleted.
   */
  readonly lossesPerSessionMax: number;
  readonly sessionsMax: number;
  /** A further limit of sessions, which applies below `manySessionsLevel`. */
  readonly earlySessionsMax: number;
  /** Maximum number of locks that exist at the same time. */
  readonly locksMax: number;
  /**
   * Maximum number of sticky holds and of waiters for them. They need a separate limit because they outlive their
   * sessions.
   */
  readonly stickyMax: number;
  readonly leasesMax: number;
  /** Maximum number of node ids that have ever started. */
  readonly nodesMax: number;
  readonly registersMax: number;
  /** Maximum size of the names and values of all registers, in bytes of UTF-8. */
  readonly registerBytesMax: number;
  /** With this many results of single flights, no further one is kept. With twice as many, none is stored at all. */
  readonly resultsMax: number;
  /** The same for the size of their names and values, in bytes of UTF-8. */
  readonly resultBytesMax: number;
}

export const defaultTableLimits: TableLimits = {
  holdsPerSessionMax: 10_000,
  waitersPerSessionMax: 10_000,
  answersPerSessionMax: 40_000,
  lossesPerSessionMax: 1_000,
  sessionsMax: 100_000,
  earlySessionsMax: 10_000,
  locksMax: 2_000_000,
  stickyMax: 100_000,
  leasesMax: 250_000,
  nodesMax: 100_000,
  registersMax: 100_000,
  registerBytesMax: 67_108_864,
  resultsMax: 100_000,
  resultBytesMax: 67_108_864,
};

/** A quota is a limit that all sessions share. Metrics have these names as labels, so they never change. */
export type QuotaName =
  | 'sessions'
  | 'locks'
  | 'leases'
  | 'sticky_holds'
  | 'registers'
  | 'register_bytes'
  | 'results'
  | 'result_bytes'
  | 'node_ids';

export interface QuotaUsage {
  readonly quota: QuotaName;
  /** Results can exceed their limit. */
  readonly used: number;
  readonly limit: number;
}

/** The name of the limit in a `limit-exceeded` answer. */
export type LimitName =
  | 'holds per session'
  | 'waiters per session'
  | 'answers per session'
  | 'locks'
  | 'sticky holds'
  | 'leases'
  | 'ms of session TTL under its maxHold'
  | 'registers'
  | 'bytes of registers'
  | 'results'
  | 'bytes of results';

/** Maximum length of a lock name, in bytes of UTF-8. */
export const nameBytesMax = 512;

/** Maximum length of a label, in bytes of UTF-8. */
export const labelBytesMax = 256;

/** Maximum number of locks in one request. */
export const partsMax = 64;

/** The most sessions whose presence one command changes. */
export const markedPerCommandMax = 5_000;

/** The most sequences in each list of a `Confirm`. */
export const confirmedPerCommandMax = 1_000;

/** Maximum number of steps of a deadlock that are reported. */
export const cycleStepsMax = 16;

/** Maximum length of an owner, in bytes of UTF-8. */
export const ownerBytesMax = 256;

/** Maximum length of a hold's metadata, in bytes of UTF-8. */
export const metadataBytesMax = 1_024;
/** Maximum length of a register's value or a result, in bytes of UTF-8. */
export const valueBytesMax = 4_096;
/** Maximum length of the actor of an operator request, in bytes of UTF-8. */
export const actorBytesMax = 256;

/** Maximum length of the reason of an operator request, in bytes of UTF-8. */
export const reasonBytesMax = 512;

/**
 * The highest value to which the counter of tokens can be raised. As many tokens are left then: a number can represent
 * integers up to twice this value.
 */
export const raisedTokenMax: number = 2 ** 52;

/** Maximum number of tokens in an answer to an operator request. */
export const reportedTokensMax = 1_000;

/** Maximum number of permits of a semaphore. */
export const permitsMax = 2_147_483_647;

export const ttlMsMin = 1_000;

/** Minimum time limit of a bounded hold. It must leave room for clock differences. */
export const holdMsMin = 1_000;

export const ttlMsMax = 3_600_000;

/** The part of a lease's margin that covers a suspend which is too short to be noticed. */
export const unnoticedSuspendMs = 200;

/**
 * How long the cluster keeps a lease. A clock that is a tenth slower needs a ninth more. An eighth also covers a suspend that
 * passes for a slow correction of the wall clock.
 */
export const leaseLimitMs = (ttlMs: number): number =>
  Math.min(Number.MAX_SAFE_INTEGER, ttlMs + Math.ceil(ttlMs / 8) + unnoticedSuspendMs);

/** The inverse of `leaseLimitMs`, rounded up. */
export function leaseTtlMs(limitMs: number): number {
  const nineEighthsMs = limitMs - unnoticedSuspendMs;
  return nineEighthsMs - Math.floor(nineEighthsMs / 9);
}

/** Maximum duration of a lock delay. */
export const delayMsMax = 3_600_000;

/** Maximum time for which the result of a single flight is kept: a day. */
export const keepMsMax = 86_400_000;

/**
 * Why `name` is not a valid lock name, as words that follow "the name is"; undefined if it is valid. Names are compared
 * by code units, without Unicode normalisation.
 */
export function validateName(name: unknown): string | undefined {
  if (typeof name !== 'string') return `${name === null ? 'null' : typeof name}, not a string`;
  if (name === '') return 'empty';
  if (name.startsWith('$')) return 'reserved: it begins with "$"';
  return validateText(name, nameBytesMax);
}

/**
 * Shortens a text with which names are compared, such as a prefix. One character more than a name can have is enough:
 * every name compares with that part as it does with the whole text.
 */
export const comparedPart = (text: string): string => text.slice(0, nameBytesMax + 1);

/** Why `owner` is not valid, as words that follow "the owner is"; undefined if it is valid. */
export function validateOwner(owner: unknown): string | undefined {
  if (typeof owner !== 'string') return `${owner === null ? 'null' : typeof owner}, not a string`;
  return owner === '' ? 'empty' : validateText(owner, ownerBytesMax);
}

/**
 * Why `metadata` is not valid, as words that follow "the metadata is"; undefined if it is valid. Control characters
 * such as line breaks are allowed.
 */
export function validateMetadata(metadata: unknown): string | undefined {
  if (typeof metadata !== 'string') return `${metadata === null ? 'null' : typeof metadata}, not a string`;
  return validateText(metadata, metadataBytesMax, true);
}

/** Whether `metadata` is a text of more bytes than allowed. */
export const isMetadataTooLong = (metadata: unknown): boolean =>
  typeof metadata === 'string' &&
  (metadata.length > metadataBytesMax || (utf8Length(metadata) ?? 0) > metadataBytesMax);

/**
 * Why `value` is not a valid register value, as words that follow "the value is"; undefined if it is valid. All
 * characters are allowed.
 */
export function validateValue(value: unknown): string | undefined {
  if (typeof value !== 'string') return `${value === null ? 'null' : typeof value}, not a string`;
  if (value.length > valueBytesMax)
    return `too long: ${value.length} characters, at most ${valueBytesMax} bytes of UTF-8`;
  const bytes = utf8Length(value);
  if (bytes === undefined) return 'not well-formed Unicode: it has a lone surrogate';
  return bytes > valueBytesMax ? `too long: ${bytes} bytes of UTF-8, at most ${valueBytesMax}` : undefined;
}

const onlyAscii = /^[^\u0080-\uffff]*$/;

/** The length of a text in bytes of UTF-8; undefined if it contains a lone surrogate. */
export function utf8Length(text: string): number | undefined {
  // A value is measured several times on its way, and this match is much faster than the loop.
  if (onlyAscii.test(text)) return text.length;
  let bytes = 0;
  for (const character of text) {
    const code = character.codePointAt(0) ?? 0;
    if (code >= 0xd800 && code <= 0xdfff) return undefined;
    bytes += code < 0x80 ? 1 : code < 0x800 ? 2 : code < 0x1_0000 ? 3 : 4;
  }
  return bytes;
}

/** Why `actor` is not valid, as words that follow "the actor is"; undefined if it is valid. */
export function validateActor(actor: unknown): string | undefined {
  if (typeof actor !== 'string') return `${actor === null ? 'null' : typeof actor}, not a string`;
  return actor === '' ? 'empty' : validateText(actor, actorBytesMax);
}

/** Why `reason` is not valid, as words that follow "the reason is"; undefined if it is valid. */
export function validateReason(reason: unknown): string | undefined {
  if (typeof reason !== 'string') return `${reason === null ? 'null' : typeof reason}, not a string`;
  return validateText(reason, reasonBytesMax);
}

/** Checks length, control characters and surrogates of any text. */
export function validateText(text: string, bytesMax: number, mayControl = false): string | undefined {
  // Each code unit needs at least one byte, so a very long string can be refused without reading it.
  if (text.length > bytesMax) return `too long: ${text.length} characters, at most ${bytesMax} bytes of UTF-8`;
  if (!beyondPrintableAscii.test(text)) return undefined;
  let bytes = 0;
  for (let at = 0; at < text.length; at += 1) {
    const unit = text.charCodeAt(at);
    if (!mayControl && isControl(unit)) return `not printable: control character ${codePoint(unit)} at ${at}`;
    if (isLowSurrogate(unit) || (isHighSurrogate(unit) && !isLowSurrogate(text.charCodeAt(at + 1)))) {
      return `not well-formed Unicode: lone surrogate ${codePoint(unit)} at ${at}`;
    }
    bytes += utf8Bytes(unit);
    if (isHighSurrogate(unit)) at += 1;
  }
  return bytes > bytesMax ? `too long: ${bytes} bytes of UTF-8, at most ${bytesMax}` : undefined;
}

/** Without such a character, a text is well-formed, and has as many bytes as characters. */
const beyondPrintableAscii = /[^ -~]/;

const isControl = (unit: number): boolean => unit < 0x20 || (unit >= 0x7f && unit <= 0x9f);

const isHighSurrogate = (unit: number): boolean => unit >= 0xd800 && unit <= 0xdbff;

const isLowSurrogate = (unit: number): boolean => unit >= 0xdc00 && unit <= 0xdfff;

/** The high surrogate counts for the whole pair. */
function utf8Bytes(unit: number): number {
  if (unit < 0x80) return 1;
  if (unit < 0x800) return 2;
  return isHighSurrogate(unit) ? 4 : 3;
}

const codePoint = (unit: number): string => `U+${unit.toString(16).toUpperCase().padStart(4, '0')}`;

export const listMax = 10_000;
