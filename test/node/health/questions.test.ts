import { describe, expect, it } from 'vitest';
import { adminCells } from '../../../src/gateway/index.ts';
import { decodeQuestion, encodeQuestion, type Question } from '../../../src/node/health/questions.ts';

const distinct: readonly (readonly [Question, readonly unknown[]])[] = [
  [{ kind: 'start-probing' }, [true, 'links', 1]],
  [{ kind: 'can-do-without', nodeId: 'c', mayAvoid: true }, [true, 'without', 'c']],
  [{ kind: 'can-take-over', mayAvoid: false, delayMax: 'steady' }, [false, 'steady']],
  [{ kind: 'can-take-over', mayAvoid: true, delayMax: { cause: 'links', ms: 51 } }, [true, 'links', 51]],
  [{ kind: 'can-take-over', mayAvoid: true, delayMax: { cause: 'disk', ms: 1 } }, [true, 'disk', 1]],
  [{ kind: 'can-take-over', mayAvoid: false, delayMax: { cause: 'links', ms: 1 } }, [false, 'links', 1]],
];

describe('a question to a peer', () => {
  it.each(distinct)('travels as can-lead, and arrives under its name: %j', (question, cells) => {
    const request = encodeQuestion(question);
    expect(adminCells(request)).toEqual(['can-lead', ...cells]);
    expect(decodeQuestion(request)).toEqual(question);
  });

  it.each(['ping', 'is-stopping'] as const)('arrives as the weakest criteria for a successor: %s', (kind) => {
    const request = encodeQuestion({ kind });
    expect(adminCells(request)).toEqual(['can-lead', true]);
    expect(decodeQuestion(request)).toEqual({ kind: 'can-take-over', mayAvoid: true });
  });
});
