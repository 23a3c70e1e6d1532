import type { QueryOutcome } from '../gateway/index.ts';
import type { ServerMessage } from '../protocol/index.ts';
import { Link, type LinkOptions } from './link.ts';

/** The advertised address of the leader may be out of reach, as behind a balancer. In milliseconds. */
const inquiryMsMax = 1_500;

const queryId = 1;

type Done = (outcome: QueryOutcome | undefined) => void;

/** Asks the leader for its status, over one link of its own, while another node serves the client. */
export class LeaderInquiry {
  /** Those who ask during an inquiry wait for the next one, because the answer may be older than their call. */
  readonly #waiting: Done[] = [];
  #end: (() => void) | undefined;

  /** `done` gets undefined unless the node answers in time, and leads the cluster `clusterId`. */
  ask(options: LinkOptions, clusterId: string | undefined, done: Done): void {
    this.#waiting.push(done);
    if (this.#end === undefined) this.#begin(options, clusterId);
  }

  close(): void {
    this.#end?.();
  }

  #begin(options: LinkOptions, clusterId: string | undefined): void {
    const asking = this.#waiting.splice(0);
    this.#end = inquire(options, clusterId, (outcome) => {
      this.#end = undefined;
      if (outcome === undefined) asking.push(...this.#waiting.splice(0));
      else if (this.#waiting.length > 0) this.#begin(options, clusterId);
      for (const done of asking) done(outcome);
    });
  }
}

/** Returns a function that ends the inquiry early. */
function inquire(options: LinkOptions, clusterId: string | undefined, done: Done): () => void {
  let isOver = false;
  const end = (outcome?: QueryOutcome): void => {
    if (isOver) return;
    isOver = true;
    timer.cancel();
    link.close();
    done(outcome);
  };
  const ignore = (): void => undefined;
  const link: Link = new Link(options, {
    accepted: () => link.send({ kind: 'query', id: queryId, query: { kind: 'status' } }),
    received: (_link, message) => {
      const isLeader = link.clusterId === clusterId && link.view?.role === 'leader';
      end(isLeader ? outcomeOf(message) : undefined);
    },
    closed: () => end(),
    viewed: ignore,
    described: ignore,
    answered: ignore,
    confirmed: ignore,
    silent: ignore,
  });
  const timer = options.clock.after(inquiryMsMax, () => end());
  return () => end();
}

function outcomeOf(message: ServerMessage): QueryOutcome | undefined {
  if (message.kind !== 'result') return undefined;
  try {
    return { ok: true, value: JSON.parse(message.json), appliedIndex: message.appliedIndex };
  } catch {
    return undefined;
  }
}
