import { expect, it } from 'vitest';
import { freshName, fullyTyped, outcomeOf, type Pair } from '../pair.ts';
import { Crew } from '../partitions/crew.ts';

const bothOf = ({ subject, other }: Pair) => [fullyTyped(subject), fullyTyped(other)] as const;

/** Work that is spread over all workers. */
export const partitioning = (pair: () => Pair): void => {
  it('are shared with a worker that joins, go back when it leaves, and leave nothing behind', async () => {
    const [subject, other] = bothOf(pair());
    const name = freshName();
    const crew = new Crew(name, 7);
    void crew.join('other', other);
    await expect.poll(() => crew.sharesOf('other')).toEqual([7]);

    void crew.join('subject', subject);
    await expect.poll(() => crew.isBalanced('other', 'subject')).toBe(true);
    const tokens = (await subject.createPartitions(name, 7).assignment()).map(({ fencingToken }) => fencingToken);
    expect(tokens).toEqual(tokens.map((_, index) => crew.latest.get(index)?.partition.fencingToken));
    await crew.leave('other');
    await expect.poll(() => crew.sharesOf('subject')).toEqual([7]);
    await crew.leave('subject');

    expect([crew.moves.length, crew.violations]).toEqual([7, []]);
    expect((await other.list({ prefix: `${name}/` })).locks).toEqual([]);
    expect((await other.inspect(name)).kind).toBeNull();
  });

  it('refuse another count while a worker runs', async () => {
    const [subject, other] = bothOf(pair());
    const name = freshName();
    const crew = new Crew(name, 2);
    void crew.join('other', other);
    await expect.poll(() => crew.sharesOf('other')).toEqual([2]);

    const partitions = subject.createPartitions(name, 3);
    const refusal = {
      code: 'SEMAPHORE_LIMIT',
      wanted: 3,
      actual: 2,
      message: expect.stringMatching(/stop all workers/),
    };
    expect(await outcomeOf(partitions.run({ own: () => undefined }))).toMatchObject(refusal);
    expect(await outcomeOf(partitions.assignment())).toMatchObject(refusal);
    await crew.leave('other');
  });
};
