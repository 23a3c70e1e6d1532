/** Questions between processes. Each has a gRPC stream of its own, with one message in each direction. */

import { type Client, type ServiceError, status } from '@grpc/grpc-js';
import type { Clock } from '../../platform/index.ts';
import { decodeAnswer, decodeQuestion, encodeAnswer, encodeQuestion, encodeRefusal } from '../codec/handshake.ts';
import type { Probe } from '../dial/probe.ts';
import { cancelSoon, hostOf, type IncomingCall, openQuestionStream } from '../streams/grpc.ts';
import type { PeerStreamEvents } from '../streams/peer-stream.ts';
import type { StreamContext } from '../streams/stream-context.ts';
import type { PeerAnswer, PeerQuestion, Refused, Rejection } from '../transport.ts';

export type QuestionOutcome =
  | { readonly kind: 'answered'; readonly answer: PeerAnswer }
  | { readonly kind: 'failed'; readonly rejection?: Rejection };

/** Calls `done` once, asynchronously, unless it is cancelled. It has no time limit. */
export function askOn(
  client: Client,
  question: PeerQuestion,
  clock: Clock,
  done: (outcome: QuestionOutcome) => void,
): Probe {
  const call = openQuestionStream(client);
  let isOver = false;
  const cancel = (): void => {
    if (!isOver) cancelSoon(call, clock);
    isOver = true;
  };
  const finish = (outcome: QuestionOutcome): void => {
    if (isOver) return;
    cancel();
    done(outcome);
  };
  call.on('data', (bytes: Buffer) => finish(outcomeOf(bytes)));
  call.on('error', ({ code }: ServiceError) => finish(code === status.UNIMPLEMENTED ? notKnown : { kind: 'failed' }));
  // After a failure, `error` has come first.
  call.on('end', () => finish({ kind: 'failed' }));
  call.write(encodeQuestion(question));
  return { cancel };
}

/** Answers the question on this stream, if its connection proves the sender as it would for a link. */
export function answerOn(
  call: IncomingCall,
  { handlers, notices }: StreamContext,
  { distrust, recognised }: Pick<PeerStreamEvents, 'distrust' | 'recognised'>,
): void {
  const reply = (answer: PeerAnswer | Refused): void => {
    if (call.cancelled) return;
    if ('code' in answer) notices.refused('refused', hostOf(call), answer);
    call.write('code' in answer ? encodeRefusal(answer) : encodeAnswer(answer));
    call.end();
  };
  call.on('error', () => {});
  call.once('data', (bytes: Buffer) => {
    const message = decodeQuestion(bytes);
    if (message.kind === 'bad') {
      notices.warn('bad-input', hostOf(call), `stream of a question closed: ${message.bad}`);
      return void call.end();
    }
    recognised();
    if (message.kind === 'refused') return message.byUs ? reply(message.refused) : void call.end();
    const refused = distrust(message.hello.from);
    if (refused === undefined) handlers.answer(message.hello, reply);
    else reply(refused);
  });
}

/** The answer of a node that does not know questions. */
const notKnown: QuestionOutcome = { kind: 'answered', answer: { runsAt: undefined, isLeader: false } };

function outcomeOf(bytes: Buffer): QuestionOutcome {
  const message = decodeAnswer(bytes);
  if (message.kind === 'hello') return { kind: 'answered', answer: message.hello };
  if (message.kind === 'bad') return { kind: 'failed' };
  return { kind: 'failed', rejection: { ...message.refused, by: message.byUs ? 'us' : 'peer' } };
}
