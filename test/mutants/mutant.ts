/** A bug to plant: one change in one source file, and the tests that must detect it. */
export interface Mutant {
  /** Short, for tables and the command line. */
  readonly id: string;
  /** The safety check that it removes, as a sentence. */
  readonly guard: string;
  /** The class, function or constant to change. Of several with that name, it is the one that has the text. */
  readonly in: string;
  /** Occurs exactly once in that file; `plant` replaces it. */
  readonly find: string;
  readonly plant: string;
  readonly killer: Killer;
}

/** The change that a mutant makes. */
export type Mutation = Pick<Mutant, 'id' | 'in' | 'find' | 'plant'>;

/** The tests that must detect a mutant. */
export interface Killer {
  /** Tests, by file or folder, one of which must fail. */
  readonly tests: readonly string[];
  /** The node simulator must also find it within this many seeds. */
  readonly seeds?: number;
}
