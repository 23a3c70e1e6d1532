import { describe, expect, it } from 'vitest';
import type { OpenOutcome, SessionListener } from '../../src/gateway/index.ts';
import { readyCluster } from './client.ts';

/** The listener of a session, as the server has it. */
class RecordingListener implements SessionListener {
  readonly heard: string[] = [];

  answered(sequence: number): void {
    this.heard.push(`answer ${sequence}`);
  }

  beatAcknowledged(counter: number): void {
    this.heard.push(`beat ${counter}`);
  }

  holdRevoked(): void {
    this.heard.push('taken');
  }

  revokeRequested(): void {
    this.heard.push('revoke');
  }

  contended(): void {
    this.heard.push('contended');
  }

  ended(end: string): void {
    this.heard.push(`ended ${end}`);
  }
}

const request = { nonce: 'e'.repeat(32), ttlMs: 5_000, label: 'remote', isHome: false };

describe('a client that replaced its stream, when the node reads the old stream late', () => {
  it('gets an answer to its open request on both streams', () => {
    const { cluster, leader } = readyCluster();
    const runtime = cluster.runtime(leader);
    const outcomes: OpenOutcome[] = [];

    runtime.open(request, new RecordingListener(), (outcome) => outcomes.push(outcome));
    runtime.open(request, new RecordingListener(), (outcome) => outcomes.push(outcome));
    cluster.time.advance(1_000);

    expect(outcomes).toMatchObject([{ ok: true }, { ok: true }]);
    expect(new Set(outcomes.map((outcome) => outcome.ok && outcome.session)).size).toBe(1);
  });

  it('still gets the answer to its open request if the old stream ends first', () => {
    const { cluster, leader } = readyCluster();
    const runtime = cluster.runtime(leader);
    const late = new RecordingListener();
    const outcomes: OpenOutcome[] = [];

    runtime.open(request, new RecordingListener(), (outcome) => outcomes.push(outcome));
    runtime.open(request, late, () => {});
    runtime.forgetOpening(request.nonce, late);
    cluster.time.advance(1_000);

    expect(outcomes).toMatchObject([{ ok: true }]);
  });

  it('is notified that its session was taken over, so that it attaches again instead of waiting forever', () => {
    const { cluster, leader } = readyCluster();
    const runtime = cluster.runtime(leader);
    const [present, late] = [new RecordingListener(), new RecordingListener()];
    let session = 0;
    runtime.open(request, present, (outcome) => {
      if (outcome.ok) session = outcome.session;
    });
    cluster.time.advance(1_000);

    runtime.attach(session, request.nonce, late);
    runtime.detach(session, late);
    runtime.attach(session, request.nonce, present);
    runtime.beat(session, 1);
    cluster.time.advance(1_000);

    expect(present.heard).toEqual(['ended unknown', 'beat 1']);
  });
});

describe('a client that switched to another stream', () => {
  it('is answered on the new stream, even if the end of the old one is noticed late', () => {
    const { cluster, leader } = readyCluster();
    const runtime = cluster.runtime(leader);
    const [former, present] = [new RecordingListener(), new RecordingListener()];
    let session = 0;
    runtime.open(request, former, (outcome) => {
      if (outcome.ok) session = outcome.session;
    });
    cluster.time.advance(1_000);

    runtime.attach(session, request.nonce, present);
    runtime.detach(session, former);
    runtime.submit({ kind: 'acquire', session, sequence: 1, mark: 0, name: 'x', mode: 'X', waits: true });
    runtime.beat(session, 1);
    cluster.time.advance(1_000);

    expect(former.heard).toEqual(['ended unknown']);
    expect(present.heard.toSorted()).toEqual(['answer 1', 'beat 1']);
  });
});
