import { errorsIn } from '../../src/platform/index.ts';
import type { History } from './history.ts';

/** The names of all holders and administrators so far. They come from the lock table, not from the fields of an error. */
export class PartyNames {
  /** By name, the labels of the holders that have had it. Actors and reasons belong to no holder. */
  readonly #labels = new Map<string, Set<string>>();

  constructor(history: History) {
    let read = 0;
    history.onEntry(() => {
      for (const { event } of history.events.slice(read)) {
        if ('by' in event && event.by !== undefined) this.#add([event.by.actor, event.by.reason]);
        const holders = 'token' in event ? history.table.views.inspect(event.name)?.holders : undefined;
        for (const { label, owner, metadata, token } of holders ?? [])
          this.#add([label, owner, metadata, String(token)], label);
      }
      read = history.events.length;
    });
  }

  /** What the message or the JSON of this error, or of one inside it, says about others than the process with this label. */
  leakIn(thrown: unknown, label: string): string | undefined {
    for (const text of textsOf(thrown))
      for (const [name, labels] of this.#labels)
        if (!labels.has(label) && hasWord(text, name)) return `${name} is named in: ${text}`;
    return undefined;
  }

  #add(names: readonly (string | null)[], label?: string): void {
    for (const name of names) {
      if (name === null || name === '') continue;
      const labels = this.#labels.getOrInsertComputed(sought(name), () => new Set());
      if (label !== undefined) labels.add(label);
    }
  }
}

/** Messages have short words and numbers by chance, and may name the nodes of an outage. So a short name counts only in quotes. */
const sought = (name: string): string => (name.length <= 6 ? JSON.stringify(name) : name);

const hasWord = (text: string, word: string): boolean =>
  text.includes(word) && new RegExp(`(?<!\\w)${RegExp.escape(word)}(?!\\w)`).test(text);

const textsOf = (thrown: unknown): readonly string[] =>
  errorsIn(thrown).flatMap((error) =>
    error instanceof Error ? [error.message, JSON.stringify(error), ...textsOf(error.cause)] : [],
  );
