import { afterEach, describe, expect, it } from 'vitest';
import { refusalCodes } from '../../src/transport/codec/handshake.ts';
import type { Refused, Rejection } from '../../src/transport/index.ts';
import { networks, type Pair, type Side } from './pairs.ts';

// What src/node relies on when a handshake is refused, on real connections and in the simulator.

const refusals: readonly Refused[] = Object.values(refusalCodes).map((code) => ({ code, text: `because of ${code}` }));

const rejectionsAt = ({ node }: Side): readonly Rejection[] => node.refusals.map(({ refused }) => refused);

const countAt = (side: Side, { code, text, by }: Rejection): number =>
  rejectionsAt(side).filter((each) => each.code === code && each.text === text && each.by === by).length;

describe.each(networks)('%s', (_, open) => {
  let pair: Pair | undefined;
  afterEach(() => pair?.close());

  /** a dials b. The handshakes begin when the test waits. */
  const dialling = async (nodeId = 'b'): Promise<Pair> => {
    pair = await open();
    pair.a.transport.setPeers([{ nodeId, address: pair.a.peer }]);
    return pair;
  };

  it('reports every refusal of the peer, whether it is repeated or changes, and connects once accepted', async () => {
    const { a, b, until } = await dialling();

    for (const refused of refusals) {
      b.node.judging = () => refused;
      await until(() => countAt(a, { ...refused, by: 'peer' }) >= 3);
    }
    const upsMeanwhile = a.node.ups.length;
    b.node.judging = () => undefined;
    await until(() => a.node.ups.length > 0);

    expect(upsMeanwhile).toBe(0);
    expect(new Set(a.node.refusals.map(({ nodeId, refused }) => `${nodeId} ${refused.by}`))).toEqual(
      new Set(['b peer']),
    );
    expect(a.node.downs).toEqual([]);
  });

  it('reports every refusal of an answer to the node that refused, and none to the node that answered', async () => {
    const { a, b, until } = await dialling();

    for (const refused of refusals) {
      a.node.judging = (_hello, weDialled) => (weDialled ? refused : undefined);
      await until(() => countAt(a, { ...refused, by: 'us' }) >= 3);
    }

    expect([a.node.ups, a.node.downs, b.node.refusals]).toEqual([[], [], []]);
  });

  it('reports every refusal of a caller to the node that refused, if the caller is one of its peers', async () => {
    const { a, b, until } = await dialling();
    b.transport.setPeers([{ nodeId: 'a', address: b.peer }]);

    for (const refused of refusals) {
      b.node.judging = (_hello, weDialled) => (weDialled ? undefined : refused);
      await until(() => countAt(b, { ...refused, by: 'us' }) >= 3 && b.node.ups.length > 0);
    }

    expect(new Set(b.node.refusals.map(({ nodeId, refused }) => `${nodeId} ${refused.by}`))).toEqual(new Set(['a us']));
    expect([a.node.ups, b.node.downs]).toEqual([[], []]);
  });

  it('passes on the leader that a refusal names, but not whether it was expected', async () => {
    const { a, b, until } = await dialling();
    const refused: Refused = { code: 'UNKNOWN_MEMBER', text: 'who?', leader: { nodeId: 'c', address: '[::1]:7400' } };
    b.node.judging = () => ({ ...refused, isExpected: true });

    await until(() => a.node.refusals.length > 0);

    expect(rejectionsAt(a)[0]).toEqual({ ...refused, by: 'peer' });
  });

  it('passes on the term of a leader that refuses', async () => {
    const { a, b, until } = await dialling();
    const refused: Refused = { code: 'UNKNOWN_MEMBER', text: 'who?', leaderTerm: 17 };
    b.node.judging = () => refused;

    await until(() => a.node.refusals.length > 0);

    expect(rejectionsAt(a)[0]).toEqual({ ...refused, by: 'peer' });
  });

  it('does not report the refusal of a caller that is no peer', async () => {
    const { a, b, until } = await dialling();
    b.node.judging = () => ({ code: 'UNKNOWN_MEMBER', text: 'who?' });

    await until(() => a.node.refusals.length >= 3);

    expect(b.node.refusals).toEqual([]);
  });

  it('reports each time that another node answers, without asking for a verdict on it', async () => {
    const { a, until } = await dialling('c');
    a.node.judging = () => ({ code: 'OLD_RUN', text: 'asked' });

    await until(() => a.node.refusals.length >= 3);

    const refused = { code: 'WRONG_NODE', text: 'expected node c there, found b', by: 'us' };
    expect(a.node.refusals.slice(0, 3)).toEqual(Array.from({ length: 3 }, () => ({ nodeId: 'c', refused })));
  });

  it('keeps a link that was accepted until it is disconnected, and then reports the refusals', async () => {
    const { a, b, until } = await dialling();
    await until(() => a.node.ups.length > 0);
    const refused: Refused = { code: 'OTHER_INCARNATION', text: 'replaced' };
    b.node.judging = () => refused;

    b.transport.disconnect(a.node.member);
    await until(() => countAt(a, { ...refused, by: 'peer' }) >= 3);

    expect(a.node.downs).toMatchObject([{ nodeId: 'b', member: b.node.member, wasRefused: false }]);
    expect(a.node.ups).toHaveLength(1);
  });
});
