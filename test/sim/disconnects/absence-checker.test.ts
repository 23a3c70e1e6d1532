import { expect, it } from 'vitest';
import { QueueScene } from '../../node/presence/queue-scene.ts';
import { AbsenceChecker } from './absence-checker.ts';

it.each([
  { rollCalls: 'end', delaysMs: [1], isReported: false },
  { rollCalls: 'never end', delaysMs: [], isReported: true },
])('reports a turn as too long if roll calls $rollCalls: $isReported', ({ delaysMs, isReported }) => {
  const texts: string[] = [];
  const reports = { count: () => undefined, starves: (text: string) => texts.push(text), heartbeatIntervalMs: 100 };
  const scene = new QueueScene({ prepare: (cluster) => void new AbsenceChecker(cluster, reports) });
  const process = scene.clientAt(scene.follower);
  scene.enqueue(process);
  process.disconnect();
  scene.pass(50);
  scene.deliver('roll-call-reply', delaysMs);
  scene.pass(2_500);
  expect(texts.some((text) => text.includes('has kept its turn'))).toBe(isReported);
});
