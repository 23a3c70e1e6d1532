import { expect, it } from 'vitest';
import { fullyTyped, outcomeOf, type Pair } from '../pair.ts';

const wrongType = { name: 'TypeError', code: 'INVALID_ARGUMENT' };
const outOfRange = { name: 'RangeError', code: 'INVALID_ARGUMENT' };

/** Members of the cluster, and requests that change nothing. */
export const administering = (pair: () => Pair): void => {
  it('lists the members, and accepts changes that are already in effect', async () => {
    const subject = fullyTyped(pair().subject);
    const before = await subject.members();
    const voters = before.filter(({ role }) => role === 'leader' || role === 'voter');

    await subject.resizeMembers(voters.length);
    await subject.addMember(voters.map(({ id }) => id));
    await subject.setMemberPolicy({ voters: 'manual', replaceDead: false });

    expect(before.filter(({ role }) => role === 'leader')).toHaveLength(1);
    expect((await subject.members()).map(({ id, role }) => [id, role])).toEqual(
      before.map(({ id, role }) => [id, role]),
    );
  });

  it('refuses unsafe changes and invalid arguments', async () => {
    const subject = fullyTyped(pair().subject);
    const members = (await subject.members()).map(({ id }) => id);

    const refusals = [
      [
        () => subject.removeMember('nobody'),
        { ...outOfRange, message: expect.stringContaining(`members are ${members[0]}`) },
      ],
      [() => subject.removeMember(members), { ...outOfRange, message: expect.stringContaining('is running') }],
      [
        () => subject.removeMember(members, { force: true }),
        { ...outOfRange, message: expect.stringContaining('needs a voter') },
      ],
      [
        () => subject.resizeMembers(9),
        { ...outOfRange, message: expect.stringMatching(/start nodes with --join|join the fleet by themselves/) },
      ],
      [() => subject.resizeMembers(10), outOfRange],
      [() => subject.resizeMembers(0), outOfRange],
      [() => subject.addMember(''), wrongType],
      // An ordinary host name, but too long for a node id.
      [() => subject.addMember(`holdfast-3.${'namespace.'.repeat(6)}svc`, { observer: true }), wrongType],
      [() => subject.addMember(['x', 'x']), wrongType],
      [() => subject.addMember([]), wrongType],
      [() => subject.addMember('x', { observer: true, standby: true }), wrongType],
      [() => subject.addMember('x', { voter: true } as never), wrongType],
      [() => subject.removeMember('x', { force: 'yes' } as never), wrongType],
      [() => subject.setMemberPolicy({ voters: 'all' } as never), wrongType],
      [() => subject.setMemberPolicy({ deadAfter: 59_999 }), outOfRange],
    ] as const;

    for (const [call, expected] of refusals) expect(await outcomeOf(call())).toMatchObject(expected);
    expect((await subject.members()).map(({ id }) => id)).toEqual(members);
  });
};
