import type { Configuration, ProposalAnswer, Refusal } from '../../../raft/index.ts';

/** With so many refused changes, every further one counts as refused before. */
const changesMax = 100;

/** For these reasons the core refuses every entry, so the attempt has left nothing in the log. */
const ofEveryEntry: readonly Refusal[] = ['not-leader', 'no-quorum', 'transferring'];

/**
 * The changes of the members that the core has refused since the configuration last changed. Such a change gets no second
 * entry with the time of day, or its retries would fill the log of an idle cluster.
 */
export class RefusedChanges {
  readonly #configuration: () => Configuration;
  readonly #byConfiguration = new WeakMap<Configuration, Set<string>>();

  constructor(configuration: () => Configuration) {
    this.#configuration = configuration;
  }

  has(change: object): boolean {
    return this.#changes.size >= changesMax || this.#changes.has(JSON.stringify(change));
  }

  answered(change: object, answer: ProposalAnswer): void {
    if (answer.kind === 'accepted' || ofEveryEntry.includes(answer.reason) || this.has(change)) return;
    this.#changes.add(JSON.stringify(change));
  }

  get #changes(): Set<string> {
    return this.#byConfiguration.getOrInsertComputed(this.#configuration(), () => new Set());
  }
}
