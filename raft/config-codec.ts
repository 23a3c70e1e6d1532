import type { Configuration, Learner, Member } from './config.ts';

/** The bytes or the configuration break a rule of the format. The message names the rule. */
export class ConfigurationError extends Error {
  override readonly name = 'ConfigurationError';
}

const version = 1;
/** Maximum number of members in one list. */
const membersMax = 64;
/** Maximum length of one id or address, in bytes. */
const textMax = 1024;

/**
 * Encodes a configuration; equal configurations have equal encodings. The format is a version byte, then the lists of
 * voters, outgoing voters and learners, each as a count and its members in order. A text is UTF-8 with a length prefix
 * of two bytes. Throws a `ConfigurationError` if the result could not be decoded.
 */
export function encodeConfiguration(configuration: Configuration): Uint8Array {
  check(configuration);
  const bytes: number[] = [version];
  for (const members of [configuration.voters, configuration.outgoing]) {
    bytes.push(members.length);
    for (const member of members) putMember(bytes, member);
  }
  bytes.push(configuration.learners.length);
  for (const learner of configuration.learners) {
    putMember(bytes, learner);
    putText(bytes, learner.replaces ?? '');
  }
  return Uint8Array.from(bytes);
}

/**
 * The inverse of `encodeConfiguration`. Throws a `ConfigurationError` for bytes that `encodeConfiguration` cannot
 * produce.
 */
export function decodeConfiguration(bytes: Uint8Array): Configuration {
  const reader = new Reader(bytes);
  const found = reader.byte();
  if (found !== version) throw new ConfigurationError(`version ${version} of the format is expected, ${found} came`);
  const voters = reader.list(() => reader.member());
  const outgoing = reader.list(() => reader.member());
  const learners = reader.list((): Learner => {
    const member = reader.member();
    const replaces = reader.text();
    return { ...member, replaces: replaces === '' ? undefined : replaces };
  });
  reader.end();
  const configuration = { voters, outgoing, learners };
  check(configuration);
  return configuration;
}

/** Whether `address` is valid in a configuration. */
export function isWritable(address: string): boolean {
  const length = utf8Bytes(address)?.length ?? 0;
  return length > 0 && length <= textMax;
}

function check({ voters, outgoing, learners }: Configuration): void {
  for (const members of [voters, outgoing, learners]) {
    if (members.length > membersMax) throw new ConfigurationError(`${members.length} members, at most ${membersMax}`);
    const ids = new Set<string>();
    for (const { id } of members) {
      if (id === '') throw new ConfigurationError('a member has no id');
      if (ids.has(id)) throw new ConfigurationError(`member ${id} appears twice in one list`);
      ids.add(id);
    }
  }
  if (voters.length === 0 && outgoing.length > 0) throw new ConfigurationError('outgoing voters without incoming ones');
  for (const { id, replaces } of learners) {
    if ([...voters, ...outgoing].some((voter) => voter.id === id)) {
      throw new ConfigurationError(`member ${id} is voter and learner`);
    }
    if (replaces !== undefined && !voters.some((voter) => voter.id === replaces)) {
      throw new ConfigurationError(`learner ${id} waits for the place of ${replaces}, which is not a voter`);
    }
  }
}

function putMember(bytes: number[], member: Member): void {
  putText(bytes, member.id);
  putText(bytes, member.address);
}

function putText(bytes: number[], text: string): void {
  const encoded = utf8Bytes(text);
  if (encoded === undefined) throw new ConfigurationError('an id or address is not well-formed text');
  if (encoded.length > textMax) throw new ConfigurationError(`a text of ${encoded.length} bytes, at most ${textMax}`);
  bytes.push(encoded.length >>> 8, encoded.length & 0xff, ...encoded);
}

class Reader {
  readonly #bytes: Uint8Array;
  /** The offset of the next byte to read. It never falls, and is at most the length of `#bytes`. */
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  byte(): number {
    const byte = this.#bytes[this.#at];
    if (byte === undefined) throw new ConfigurationError(`the encoding ends at byte ${this.#at}, more is expected`);
    this.#at += 1;
    return byte;
  }

  list<T>(item: () => T): readonly T[] {
    const length = this.byte();
    if (length > membersMax) throw new ConfigurationError(`${length} members, at most ${membersMax}`);
    return Array.from({ length }, item);
  }

  member(): Member {
    return { id: this.text(), address: this.text() };
  }

  text(): string {
    const length = this.byte() * 256 + this.byte();
    if (length > textMax) throw new ConfigurationError(`a text of ${length} bytes, at most ${textMax}`);
    const end = this.#at + length;
    if (end > this.#bytes.length) throw new ConfigurationError(`a text ends at byte ${end}, after the encoding`);
    const text = utf8Text(this.#bytes.subarray(this.#at, end));
    if (text === undefined) throw new ConfigurationError(`the text at byte ${this.#at} is not UTF-8`);
    this.#at = end;
    return text;
  }

  end(): void {
    const rest = this.#bytes.length - this.#at;
    if (rest > 0) throw new ConfigurationError(`${rest} bytes follow the configuration`);
  }
}

/** UTF-8 of `text`, or undefined if it contains an unpaired surrogate. The core cannot use `TextEncoder`. */
function utf8Bytes(text: string): readonly number[] | undefined {
  const bytes: number[] = [];
  for (const character of text) {
    const code = character.codePointAt(0) ?? 0;
    if (code >= 0xd800 && code <= 0xdfff) return undefined;
    if (code < 0x80) bytes.push(code);
    else if (code < 0x800) bytes.push(0xc0 | (code >>> 6), tail(code));
    else if (code < 0x1_0000) bytes.push(0xe0 | (code >>> 12), tail(code >>> 6), tail(code));
    else bytes.push(0xf0 | (code >>> 18), tail(code >>> 12), tail(code >>> 6), tail(code));
  }
  return bytes;
}

/** The inverse of `utf8Bytes`; undefined for bytes that it cannot produce (truncated, overlong, surrogates). */
function utf8Text(bytes: Uint8Array): string | undefined {
  let text = '';
  for (let at = 0; at < bytes.length;) {
    const lead = bytes[at] ?? 0;
    const length = lead < 0x80 ? 1 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
    if ((lead >= 0x80 && lead < 0xc2) || lead > 0xf4 || at + length > bytes.length) return undefined;
    let code = length === 1 ? lead : lead & (0x7f >>> length);
    for (let next = at + 1; next < at + length; next++) {
      const byte = bytes[next] ?? 0;
      if ((byte & 0xc0) !== 0x80) return undefined;
      code = (code << 6) | (byte & 0x3f);
    }
    if (code > 0x10_ffff || (code >= 0xd800 && code <= 0xdfff) || code < (smallest[length] ?? 0)) return undefined;
    text += String.fromCodePoint(code);
    at += length;
  }
  return text;
}

/** The smallest code point for each encoded length. A smaller one is overlong. */
const smallest: readonly number[] = [0, 0, 0x80, 0x800, 0x1_0000];

const tail = (code: number): number => 0x80 | (code & 0x3f);
