import type { Answer, TableLimits, WriteRegister } from '../../../src/commands/index.ts';

interface ModelRegister {
  readonly name: string;
  readonly value: string;
  readonly version: number;
  readonly token: number;
}

/** The registers of the model: a list of all writes, of which the last one for each name counts. */
export class ModelRegisters {
  /** All new registers have higher versions. */
  floor = 0;
  readonly #limits: TableLimits;
  #written: (Omit<ModelRegister, 'value'> & { readonly value: string | null })[] = [];

  constructor(limits: TableLimits) {
    this.#limits = limits;
  }

  /** The current value. */
  at(name: string): Omit<ModelRegister, 'name'> | undefined {
    return this.all().find((register) => register.name === name);
  }

  all(): readonly ModelRegister[] {
    return this.#written.flatMap(({ value, ...one }, at) =>
      value !== null && this.#written.findLastIndex(({ name }) => name === one.name) === at ? [{ ...one, value }] : [],
    );
  }

  /** Deletes all. */
  clear(): void {
    for (const one of this.all()) this.#written.push({ ...one, value: null });
  }

  restore({ name, value, token }: Omit<ModelRegister, 'version'>): void {
    this.#written.push({ name, value, version: 1 + this.#highestDeleted(), token });
  }

  write({ register: name, value, expected }: WriteRegister, token: number): Answer {
    const now = this.at(name);
    if (now !== undefined && now.token > token) return { kind: 'fenced', highest: now.token };
    const version = now?.version ?? 0;
    if (expected !== undefined && expected !== version) return { kind: 'version-mismatch', version };
    if (value === null && now === undefined) return { kind: 'version-mismatch', version: 0 };
    const refusal = value === null ? undefined : this.#refusal(name, value);
    if (refusal !== undefined) return refusal;
    const next = value === null ? version : 1 + (now?.version ?? this.#highestDeleted());
    this.#written.push({ name, value, version: next, token });
    return { kind: 'written', version: value === null ? 0 : next };
  }

  #highestDeleted(): number {
    return Math.max(this.floor, ...this.#written.flatMap(({ value, version }) => (value === null ? [version] : [])));
  }

  #refusal(name: string, value: string): Answer | undefined {
    const { registersMax, registerBytesMax } = this.#limits;
    const others = this.all().filter((register) => register.name !== name);
    if (others.length === this.all().length && others.length >= registersMax) {
      return { kind: 'limit-exceeded', limit: 'registers', max: registersMax };
    }
    const before = bytesOf(this.all());
    const after = bytesOf([...others, { name, value }]);
    if (after <= registerBytesMax || after <= before) return undefined;
    return { kind: 'limit-exceeded', limit: 'bytes of registers', max: registerBytesMax };
  }
}

export const bytesOf = (registers: readonly { readonly name: string; readonly value: string }[]): number =>
  registers.reduce((sum, { name, value }) => sum + Buffer.byteLength(name) + Buffer.byteLength(value), 0);
