import type { CoreStatus, MemberId, Message, Term } from '../../raft/index.ts';
import type { InvariantChecker } from './invariant-checker.ts';

/** Compares replies, and what leaders conclude from them, with the messages that have really arrived (I24, I25). */
export class AnswerChecker {
  readonly #checker: InvariantChecker;
  /** The heartbeats and appends that each member has processed, in any run of its process. */
  readonly #received = new Map<`${MemberId}/${Term}`, Numbers>();

  constructor(checker: InvariantChecker) {
    this.#checker = checker;
  }

  /** A core with this status is about to process `message`. */
  receiving(message: Message, { role, term }: Pick<CoreStatus, 'role' | 'term'>): void {
    if (message.term < term) this.#checker.count('messages of an earlier term');
    if (message.kind === 'heartbeat') this.#numbersOf(message.to, message.term).rounds.add(message.round);
    else if (message.kind === 'append') this.#numbersOf(message.to, message.term).requests.add(message.request);
    else if (role === 'leader' && message.term === term && answersEarlierTerm(message)) {
      this.#checker.count('late answers to a leader that was elected again');
    }
  }

  /** I24: a reply repeats only a number of its own term. */
  sending(message: Message): void {
    if (message.kind !== 'heartbeat-reply' && message.kind !== 'append-reply') return;
    const { from, term, kind } = message;
    const { rounds, requests } = this.#numbersOf(from, term);
    const [number, received] = kind === 'heartbeat-reply' ? [message.round, rounds] : [message.request, requests];
    const text = () => `the ${kind} of ${from} names ${number}, which it has not received in term ${term}`;
    this.#checker.assert(received.has(number), 'I24', text);
  }

  /** I25, after each input. No disk of this layer loses what it has acknowledged. */
  stepped({ self, term, progress }: CoreStatus): void {
    for (const { id, round, reverted } of progress) {
      const hasArrived = this.#numbersOf(id, term).rounds.has(round);
      const text = () => `${self} counts round ${round} for ${id}, which has not received it in term ${term}`;
      this.#checker.assert(hasArrived, 'I25', text);
      this.#checker.assert(!reverted, 'I25', () => `${self} concludes that ${id} has lost entries`);
    }
  }

  #numbersOf(member: MemberId, term: Term): Numbers {
    const key = `${member}/${term}` as const;
    const numbers = this.#received.get(key) ?? { rounds: new Set([0]), requests: new Set([0]) };
    this.#received.set(key, numbers);
    return numbers;
  }
}

/** Both contain 0, which stands for no message. */
interface Numbers {
  readonly rounds: Set<number>;
  readonly requests: Set<number>;
}

const answersEarlierTerm = (message: Message): boolean =>
  message.kind === 'heartbeat-reply'
    ? message.round === 0
    : message.kind === 'append-reply' && !message.accepted && message.request === 0;
