import { MessageChannel } from 'node:worker_threads';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { NodeStatus } from '../../../src/gateway/index.ts';
import { NodeViews } from '../../../src/host/thread/node-views.ts';

const statusIn = (term: number): NodeStatus => ({ role: 'leader', term }) as NodeStatus;

/** The views of a thread that has opened in term 1, and answers no question. */
function ofSilentThread() {
  const { port1: port, port2 } = new MessageChannel();
  onTestFinished(() => port.close());
  const questions: boolean[] = [];
  const count = new Int32Array(new SharedArrayBuffer(4));
  const send = (term: number, isLast = false): void => {
    port2.postMessage({ isLast, status: statusIn(term) });
    Atomics.add(count, 0, 1);
  };
  send(1);
  return { views: new NodeViews({ port, count, ask: (withFigures) => questions.push(withFigures) }), questions, send };
}

describe('the status of a node in a thread', () => {
  it('is the latest known one while the thread is busy, which is asked only once', async () => {
    const { views, questions } = ofSilentThread();
    views.report(statusIn(2), []);

    const first = views.status();
    await Promise.resolve();

    expect([first?.term, views.status()?.term, questions.length]).toEqual([2, 2, 1]);
  });

  it('is not asked of a thread that has closed its node', () => {
    const { views, questions, send } = ofSilentThread();
    send(3, true);
    views.report(statusIn(2), []);

    expect([views.status()?.term, questions.length]).toEqual([3, 0]);
  });

  it('stays failed when a report from before the end of the thread arrives', () => {
    const { views } = ofSilentThread();

    views.close({ code: 'BACKEND', text: 'the thread has ended' });
    views.report(statusIn(2), []);

    expect(views.status()).toMatchObject({ role: 'failed', reason: 'the thread has ended' });
  });
});
