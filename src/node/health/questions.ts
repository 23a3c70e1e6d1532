import type { MemberId } from '../../../raft/index.ts';
import type { AdminOutcome, Delay, LeadQuestion } from '../../gateway/index.ts';

/** What a voter must be like to become leader. */
export type SuccessorCriteria = Pick<LeadQuestion, 'mayAvoid' | 'delayMax'>;

/** What a member asks another, in any role. All travel as `can-lead`. */
export type Question =
  /** Only the time until the answer matters. */
  | { readonly kind: 'ping' }
  /** A refusal with `SHUTTING_DOWN` means yes. */
  | { readonly kind: 'is-stopping' }
  /** Makes the voter measure its links for a while. The answer does not matter. */
  | { readonly kind: 'start-probing' }
  /** Whether the voter stays, and reaches a majority without this node. */
  | { readonly kind: 'can-do-without'; readonly nodeId: string; readonly mayAvoid: boolean }
  | ({ readonly kind: 'can-take-over' } & SuccessorCriteria);

/** `ping` and `is-stopping` have the bytes of `can-take-over` with the weakest criteria, whose answer serves all three. */
export type ReceivedQuestion = Exclude<Question, { readonly kind: 'ping' | 'is-stopping' }>;

export type AskPeer = (member: MemberId, question: Question, done: (answer: AdminOutcome) => void) => void;

/** Any limit for its links makes a voter probe. No leader asks this one of a successor. */
export const probingDelay: Delay = { cause: 'links', ms: 1 };

export function encodeQuestion(question: Question): LeadQuestion {
  switch (question.kind) {
    case 'ping':
    case 'is-stopping':
      return { kind: 'can-lead', mayAvoid: true };
    case 'start-probing':
      return { kind: 'can-lead', mayAvoid: true, delayMax: probingDelay };
    case 'can-do-without':
      return { kind: 'can-lead', mayAvoid: question.mayAvoid, without: question.nodeId };
    case 'can-take-over':
      return { ...question, kind: 'can-lead' };
    default:
      return question satisfies never;
  }
}

export function decodeQuestion(request: LeadQuestion): ReceivedQuestion {
  const { mayAvoid, delayMax, without } = request;
  if (without !== undefined) return { kind: 'can-do-without', nodeId: without, mayAvoid };
  const isProbingDelay =
    typeof delayMax === 'object' && delayMax.cause === probingDelay.cause && delayMax.ms === probingDelay.ms;
  return mayAvoid && isProbingDelay ? { kind: 'start-probing' } : { ...request, kind: 'can-take-over' };
}
