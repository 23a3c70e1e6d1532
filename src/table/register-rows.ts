import { FieldError, field, utf8Length } from '../commands/index.ts';
import type { RowForm, RowTuple } from './row-format/changed-rows.ts';
import { nameInKey, nameKey } from './row-format/row-keys.ts';

/**
 * Like the letters in `rowLetters`. The key of the version floor is this letter alone, so it sorts before all
 * registers.
 */
const registerLetter = 'q';

export const registerForm: RowForm<Register> = {
  key: ({ name }) => nameKey(registerLetter, name),
  value: ({ value, version, token }) => [value, version, token],
};

export const floorForm: RowForm<VersionFloor> = {
  key: () => registerLetter,
  value: ({ version }) => [version],
};

/** In key order. */
export function* registerRows({ byName, floor }: RegisterRows): Generator<RowTuple, void> {
  if (floor.version > 0) yield { key: floorForm.key(floor), value: floorForm.value(floor) };
  const registers = [...byName.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
  for (const register of registers) yield { key: registerForm.key(register), value: registerForm.value(register) };
}

/** Restores one row. `tokens` is the value of the token counter. */
export function restoreRegister(registers: RegisterRows, row: { key: string; value: unknown }, tokens: number): void {
  if (row.key === registerLetter) {
    const [version] = field.tupleOf(row.value, 'it', 1);
    registers.floor.version = field.positive(version, 'its version');
    registers.floor.isPersisted = true;
    return;
  }
  const name = field.lockName(nameInKey(row.key), 'its name');
  const [value, version, token] = field.tupleOf(row.value, 'it', 3);
  const register = new Register(name, {
    value: field.registerValue(value, 'its value'),
    version: field.positive(version, 'its version'),
    token: field.positive(token, 'its token'),
  });
  if (register.token > tokens) {
    throw new FieldError(`its token is ${register.token}, but the counter is at ${tokens}`);
  }
  register.isPersisted = true;
  registers.byName.set(name, register);
  registers.bytes += register.bytes;
}

export const bytesOf = (name: string, value: string): number => (utf8Length(name) ?? 0) + (utf8Length(value) ?? 0);

/** A small named value that only a lock holder can write. */
export class Register {
  readonly name: string;
  value: string;
  /** Incremented with each write. */
  version: number;
  /** The fencing token of the last write, which is also the highest token that ever wrote this register. */
  token: number;
  /** See `ChangedRows`. */
  isPersisted = false;

  constructor(name: string, { value, version, token }: Pick<Register, 'value' | 'version' | 'token'>) {
    this.name = name;
    this.value = value;
    this.version = version;
    this.token = token;
  }

  /** Size of name and value in UTF-8. */
  get bytes(): number {
    return bytesOf(this.name, this.value);
  }
}

/**
 * The highest version of all deleted registers. New registers begin above it. So a name never has the same version
 * twice, although deleted names are not stored.
 */
export interface VersionFloor {
  version: number;
  isPersisted: boolean;
}

/** All registers and their totals. */
export interface RegisterRows {
  readonly byName: Map<string, Register>;
  readonly floor: VersionFloor;
  /** Size of all names and values in UTF-8. */
  bytes: number;
}

/** The registers of an empty table. */
export const noRegisters = (): RegisterRows => ({
  byName: new Map(),
  floor: { version: 0, isPersisted: false },
  bytes: 0,
});
