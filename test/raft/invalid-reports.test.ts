import { expect, test } from 'vitest';
import { InvariantViolation } from '../../raft/index.ts';
import { Node } from './node.ts';

test.each([1_000, Number.NaN])('a report of write or entry %d, which does not exist, stops the core', (number) => {
  expect(() => new Node('a').step({ kind: 'durable', write: number })).toThrow(InvariantViolation);
  expect(() => new Node('a').step({ kind: 'applied', index: number })).toThrow(InvariantViolation);
});
