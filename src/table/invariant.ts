/**
 * The lock table is in an impossible state, because of a bug or damaged memory. The node must stop and leave its data
 * as they are.
 */
export class TableInvariantError extends Error {
  override readonly name: string = 'TableInvariantError';
}

/**
 * Also checked in production: a replica that continued after a violation could give different answers than the others.
 */
export function invariant(holds: boolean, rule: string): asserts holds {
  if (!holds) throw new TableInvariantError(`The lock table broke a rule: ${rule}.`);
}
