import type { Script, Traits } from './script.ts';
import type { SweepWorld } from './sweep-world.ts';

/** A row of the table. */
export interface Scenario extends Traits {
  /** The public call as `Type.method`, and after a comma what else distinguishes the row. */
  readonly name: string;
  /** Makes the calls that come first. Time passes meanwhile, and nothing is interrupted. */
  readonly prepare: (world: SweepWorld) => Promise<Script> | Script;
  readonly isPair?: boolean;
}

export const scenario = <T>(
  name: string,
  prepare: (world: SweepWorld) => Promise<Script<T>> | Script<T>,
  traits: Traits = {},
): Scenario => ({ name, prepare, ...traits });

export const always = (): boolean => true;

export const byCaller = { actor: 'first-operator', reason: 'a drill' } as const;
export const byRival = { actor: 'second-operator', reason: 'it hangs' } as const;
