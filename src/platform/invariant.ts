/** A bug has led to an impossible state. The Raft core and the lock table have errors of their own for that. */
class InvariantError extends Error {
  override readonly name: string = 'InvariantError';
}

/** Also checked in production. `rule` says what must hold, such as "a process hosts one node at a time". */
export function invariant(holds: boolean, rule: string): asserts holds {
  if (!holds) throw new InvariantError(`Holdfast broke one of its own rules: ${rule}.`);
}
