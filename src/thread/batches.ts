import type { Call, Calls, Replies, Reply } from './messages.ts';

/**
 * The calls of one turn, as a port copies them: the time, and then the calls. The frequent ones are a tag and their
 * values, and all others one object each, because a port takes four times as long for an object.
 */
export type CallBatch = readonly unknown[];

/** The same for the replies of one turn. The facts come after the time. */
export type ReplyBatch = readonly unknown[];

const acquireTag = 1;
const releaseTag = 2;
const grantedTag = 3;
const releasedTag = 4;

export function encodeCalls({ sentAt, calls }: Calls): CallBatch {
  const cells: unknown[] = [sentAt];
  for (const call of calls) {
    const request = call.kind === 'submit' ? call.request : undefined;
    if (call.kind === 'submit' && request?.kind === 'acquire') {
      cells.push(acquireTag, call.slot, request.session, request.sequence, request.mark, request.name, request.waits);
    } else if (call.kind === 'submit' && request?.kind === 'release') {
      cells.push(releaseTag, call.slot, request.session, request.sequence, request.mark, request.name, request.token);
    } else cells.push(call);
  }
  return cells;
}

export function decodeCalls(batch: CallBatch): Calls {
  const cells = new Cells(batch);
  const sentAt: number = cells.next();
  const calls: Call[] = [];
  while (cells.hasMore) {
    const first: Call | number = cells.next();
    calls.push(typeof first === 'number' ? submitIn(cells, first) : first);
  }
  return { sentAt, calls };
}

function submitIn(cells: Cells, tag: number): Call {
  const slot: number = cells.next();
  const session: number = cells.next();
  const sequence: number = cells.next();
  const mark: number = cells.next();
  const name: string = cells.next();
  return {
    kind: 'submit',
    slot,
    request:
      tag === acquireTag
        ? { kind: 'acquire', session, sequence, mark, name, mode: 'X', waits: cells.next() }
        : { kind: 'release', session, sequence, mark, name, token: cells.next() },
  };
}

export function encodeReplies({ sentAt, facts, replies }: Replies): ReplyBatch {
  const cells: unknown[] = [sentAt, facts];
  for (const reply of replies) {
    if (reply.kind !== 'answered') {
      cells.push(reply);
      continue;
    }
    const { slot, sequence, answer } = reply;
    if (answer.kind === 'released') cells.push(releasedTag, slot, sequence);
    else if (answer.kind === 'granted' && answer.terms === undefined) {
      cells.push(grantedTag, slot, sequence, answer.token, answer.grantedAt);
    } else cells.push(reply);
  }
  return cells;
}

export function decodeReplies(batch: ReplyBatch): Replies {
  const cells = new Cells(batch);
  const sentAt: number = cells.next();
  const facts: unknown = cells.next();
  const replies: Reply[] = [];
  while (cells.hasMore) {
    const first: Reply | number = cells.next();
    replies.push(typeof first === 'number' ? answerIn(cells, first) : first);
  }
  return { sentAt, facts, replies };
}

const answerIn = (cells: Cells, tag: number): Reply => ({
  kind: 'answered',
  slot: cells.next(),
  sequence: cells.next(),
  answer: tag === grantedTag ? { kind: 'granted', token: cells.next(), grantedAt: cells.next() } : { kind: 'released' },
});

/** Reads a batch from its start. It checks nothing, because the other thread runs the same version. */
class Cells {
  readonly #batch: readonly unknown[];
  #at = 0;

  constructor(batch: readonly unknown[]) {
    this.#batch = batch;
  }

  get hasMore(): boolean {
    return this.#at < this.#batch.length;
  }

  next<T>(): T {
    this.#at += 1;
    return this.#batch[this.#at - 1] as T;
  }
}
