import { expect, it } from 'vitest';
import { freshName, fullyTyped, outcomeOf, type Pair } from '../pair.ts';

const minute = 60_000;
const midnight = Date.UTC(2026, 10, 14);

const bothOf = ({ subject, other }: Pair) => [fullyTyped(subject), fullyTyped(other)] as const;

/** Jobs that run once for each scheduled time. */
export const scheduling = (pair: () => Pair): void => {
  it.each(['start', 'end'] as const)('run once per slot across all callers, recorded at the %s', async (at) => {
    const [subject, other] = bothOf(pair());
    const name = freshName();
    const ran: number[] = [];
    const slots = Array.from({ length: 5 }, (_, index) => midnight + index * minute);
    for (const slot of slots) {
      const callers = [subject, other, subject, other];
      const results = await Promise.all(
        callers.map((caller) => caller.oncePerTick(name, slot, () => ran.push(slot), { at })),
      );
      expect(results.filter((result) => result.ran)).toEqual([{ ran: true, value: ran.length }]);
    }

    expect(ran).toEqual(slots);
    expect(await subject.oncePerTick(name, new Date(midnight), () => ran.push(0), { at })).toEqual({ ran: false });
  });

  it('that fail are repeated only if they are recorded at their end', async () => {
    const [subject, other] = bothOf(pair());
    const runs = async (at: 'start' | 'end'): Promise<readonly unknown[]> => {
      const name = freshName();
      const failing = await outcomeOf(
        subject.oncePerTick(name, midnight, () => Promise.reject(new Error('x')), { at }),
      );
      return [failing, await other.oncePerTick(name, midnight, () => 'again', { at })];
    };

    expect(await runs('start')).toEqual([new Error('x'), { ran: false }]);
    expect(await runs('end')).toEqual([new Error('x'), { ran: true, value: 'again' }]);
  });

  it('that are running are not repeated, and other callers learn that within about a second', async () => {
    const [subject, other] = bothOf(pair());
    const name = freshName();
    let finish = (): void => undefined;
    const working = new Promise<void>((resolve) => {
      finish = resolve;
    });
    const first = subject.oncePerTick(name, midnight, () => working, { at: 'start' });
    await expect.poll(() => other.createRegister(name).get()).not.toBeNull();

    expect(await other.oncePerTick(name, midnight, () => 'twice', { at: 'start' })).toEqual({ ran: false });
    const late = other.oncePerTick(name, midnight + minute, () => 'late', { at: 'start', timeout: 100 });
    await expect(late).rejects.toMatchObject({ code: 'TIMEOUT' });
    finish();
    expect(await first).toEqual({ ran: true, value: undefined });
  });

  it.each([
    ['no choice of at', midnight, {}, /needs the option at/],
    ['no options', midnight, undefined, /needs the option at/],
    ['a timeout as text', midnight, { at: 'end', timeout: '5000' }, /timeout/],
    ['an unknown overlap', midnight, { at: 'end', overlap: true }, /overlap must be 'wait' or 'skip'/],
    ['a slot in seconds', midnight / 1_000, { at: 'end' }, /before the year 2000/],
    ['an invalid date', new Date('never'), { at: 'end' }, /must be a valid time/],
    ['a slot as text', '2026-11-14', { at: 'end' }, /must be the scheduled time/],
  ])('refuse %s', async (_name, slot, options, message) => {
    const [subject] = bothOf(pair());
    const call = Reflect.apply(subject.oncePerTick, subject, [freshName(), slot, () => undefined, options]);
    await expect(call).rejects.toThrow(message);
  });
};
