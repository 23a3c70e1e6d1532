import { nowMs } from '../../clock.ts';

/** Uses a feature `size` times at once, and throws on a wrong answer. Returns the milliseconds of the part that counts. */
export type Row = (size: number) => Promise<number>;

/** By name. The first is a plain pair, with which the others are compared. */
export type Rows = Readonly<Record<string, Row>>;

let names = 0;

/** About 40 characters, as with a tenant and an id. No name is the start of another. */
export const newName = (): string =>
  `tenant-${process.pid}/invoice/${Math.imul(++names, 0x9e3779b1) >>> 0}-${names}-settle`;

export const atOnce = <T>(size: number, call: (at: number) => Promise<T>): Promise<T[]> =>
  Promise.all(Array.from({ length: size }, (_, at) => call(at)));

export async function timed(work: () => Promise<unknown>): Promise<number> {
  const fromMs = nowMs();
  await work();
  return nowMs() - fromMs;
}

/** A row whose calls each get a name that has never been used. */
export const withNewNames =
  (call: (name: string) => Promise<unknown>): Row =>
  (size) =>
    timed(() => atOnce(size, () => call(newName())));

/** A row whose calls all get the same new name. */
export const withOneName =
  (call: (name: string) => Promise<unknown>): Row =>
  (size) => {
    const name = newName();
    return timed(() => atOnce(size, () => call(name)));
  };
