import { Server, ServerCredentials } from '@grpc/grpc-js';
import { expect, it, onTestFinished, vi } from 'vitest';
import { OriginalInquiry } from '../../../src/node/peers/original-inquiry.ts';
import type { PeerAnswer, PeerQuestion } from '../../../src/transport/index.ts';
import { VirtualClock } from '../../api/virtual-clock.ts';
import { freeAddress } from '../../support/ports.ts';
import { pollMsMax } from '../../support/waiting.ts';
import { linked, TestNode } from '../node.ts';

const no: PeerAnswer = { runsAt: undefined, isLeader: false };

async function started(nodeId: string): Promise<TestNode> {
  const node = await new TestNode(nodeId).start();
  onTestFinished(() => node.transport.close());
  return node;
}

/** Its time limit never passes. Returns the decisions. */
function inquire(node: TestNode, peers: readonly string[]): (string | undefined)[] {
  const decisions: (string | undefined)[] = [];
  const decided = (originalAt: string | undefined): void => {
    decisions.push(originalAt);
    if (originalAt !== undefined) node.transport.setPeers([]);
    node.happened();
  };
  const inquiry = new OriginalInquiry({ clock: new VirtualClock(), peers, decided });
  node.inquiry = () => (inquiry.isOpen ? inquiry : undefined);
  return decisions;
}

/** Keeps the questions to this node open. */
function holdQuestions(node: TestNode): { question: PeerQuestion; done: (answer: PeerAnswer) => void }[] {
  const open: ReturnType<typeof holdQuestions> = [];
  node.answer = (question, done) => {
    open.push({ question, done });
    node.happened();
  };
  return open;
}

it('during an inquiry nobody is judged in either direction, and both links come up after it', async () => {
  const [a, b] = [await started('a'), await started('b')];
  const judged = vi.fn();
  [a.judging, b.judging] = [judged, judged];
  const questions = holdQuestions(b);
  inquire(a, ['b']);
  const inquiry = a.inquiry() ?? expect.unreachable();
  const waiters = vi.spyOn(inquiry, 'whenOver');

  const bothUp = linked(a, b);
  const { question, done } = await b.until(() => questions[0]);
  // Its own connection, and the two streams of the peer.
  await vi.waitFor(() => expect(waiters).toHaveBeenCalledTimes(3), pollMsMax);

  expect(question).toMatchObject({ about: 'original', to: 'b', from: a.hello() });
  expect(judged).not.toHaveBeenCalled();
  done(no);
  await bothUp;
  expect([a.refusals, b.refusals, a.warnings, b.warnings]).toEqual([[], [], [], []]);
});

it('a refusal leads to the next address, where the answer names the original', async () => {
  const [a, stranger, b] = [await started('a'), await started('x'), await started('b')];
  stranger.answer = (_, done) => done({ code: 'NOT_READY', text: 'expected node b there' });
  b.answer = (_, done) => done({ runsAt: '10.0.0.1:7400', isLeader: false });
  const decisions = inquire(a, ['b']);

  a.transport.setPeers([{ nodeId: 'b', address: stranger.address, alternatives: () => [b.address] }]);

  expect(await a.until(() => decisions[0])).toBe('10.0.0.1:7400');
});

it('a peer that is down, and one that knows no questions, end an inquiry without its time limit', async () => {
  const [a, older] = [await started('a'), new Server()];
  onTestFinished(() => older.forceShutdown());
  const port = await new Promise((done) =>
    older.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (_, bound) => done(bound)),
  );
  const decisions = inquire(a, ['b', 'c']);

  a.transport.setPeers([
    { nodeId: 'b', address: `127.0.0.1:${port}` },
    { nodeId: 'c', address: await freeAddress() },
  ]);

  await a.until(() => decisions.length > 0);
  expect(decisions).toEqual([undefined]);
});

it('a question on a link gets its answer, or none without a link, after its limit, and at a close', async () => {
  const [a, b] = [await started('a'), await started('b')];
  const ask = (limitMs: number): Promise<PeerAnswer | undefined> =>
    new Promise((done) => a.transport.ask('b', { about: 'directory', to: 'b1', from: a.hello() }, limitMs, done));
  expect(await ask(pollMsMax)).toBeUndefined();
  await linked(a, b);

  expect(await ask(pollMsMax)).toEqual(no);
  holdQuestions(b);
  expect(await ask(1)).toBeUndefined();
  const open = ask(10 * pollMsMax);
  a.transport.setPeers([]);
  expect(await open).toBeUndefined();
});
