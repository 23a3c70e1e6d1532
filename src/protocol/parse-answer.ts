import {
  type Answer,
  type CycleStep,
  cycleStepsMax,
  FieldError,
  type HoldTerms,
  reportedTokensMax,
  termsField,
} from '../commands/index.ts';
import { MessageReader, refuse } from '../transport/codec/message-reader.ts';
import type { Value } from '../transport/index.ts';

const nameCharsMax = 600;
const modes = ['X', 'R', 'U', 'W', 'S'] as const;
const lockKinds = ['exclusive', 'reader-writer', 'semaphore'] as const;

const answerKinds = [
  'queued',
  'granted',
  'busy',
  'cancelled',
  'already-granted',
  'released',
  'not-held',
  'stale',
  'mismatch',
  'session-expired',
  'limit-exceeded',
  'downgraded',
  'limit-changed',
  'wrong-mode',
  'kind-mismatch',
  'semaphore-limit',
  'deadlock',
  'proclaimed',
  'fenced',
  'written',
  'version-mismatch',
  'queue-full',
  'begun',
  'force-released',
  'session-closed',
  'not-closed',
  'revoke-requested',
  'denied',
] as const;

/** Decodes an answer of `serverTuple`. Call it within `reading`, which reports an invalid one. */
export const readAnswer = (value: Value): Answer => {
  const fields = new MessageReader(value, 'answer');
  const kind = fields.oneOf('kind', answerKinds);
  switch (kind) {
    case 'granted': {
      const token = fields.count('token');
      const grantedAt = fields.number('grantedAt');
      return fields.hasMore ? { kind, token, grantedAt, terms: readTerms(fields.any()) } : { kind, token, grantedAt };
    }
    case 'denied':
      return { kind, text: fields.text('text') };
    case 'already-granted':
      return { kind, token: fields.count('token') };
    case 'limit-exceeded': {
      const limit = fields.text('limit', nameCharsMax);
      return { kind, limit, max: fields.count('max') };
    }
    case 'wrong-mode':
      return { kind, mode: fields.oneOf('mode', modes) };
    case 'kind-mismatch': {
      const name = fields.text('name', nameCharsMax);
      return { kind, name, is: fields.oneOf('is', lockKinds) };
    }
    case 'deadlock':
      return { kind, cycle: fields.list('cycle', cycleStepsMax).map(readStep) };
    case 'semaphore-limit': {
      const name = fields.text('name', nameCharsMax);
      return { kind, name, limit: fields.count('limit') };
    }
    case 'fenced':
      return { kind, highest: fields.count('highest') };
    case 'written':
    case 'version-mismatch':
      return { kind, version: fields.count('version') };
    case 'queue-full': {
      const name = fields.text('name', nameCharsMax);
      return { kind, name, max: fields.count('max') };
    }
    case 'force-released':
    case 'revoke-requested': {
      const count = fields.count('count');
      return { kind, count, tokens: fields.list('tokens', reportedTokensMax).map(readToken) };
    }
    case 'not-closed':
      return { kind, why: fields.oneOf('why', ['unknown', 'own'] as const) };
    default:
      fields.end();
      return { kind };
  }
};

/** Uses the same format as the stored rows of the lock table. */
const readTerms = (value: Value): HoldTerms => {
  try {
    return termsField(value, 'the terms of a hold');
  } catch (error) {
    if (error instanceof FieldError) return refuse(error.message);
    throw error;
  }
};

const readToken = (value: Value): number => new MessageReader([value], 'tokens').count('token');

const readStep = (value: Value): CycleStep => {
  const fields = new MessageReader(value, 'step');
  const owner = fields.optionalText('owner', nameCharsMax);
  const lock = fields.text('lock', nameCharsMax);
  fields.end();
  return { owner: owner ?? null, lock };
};
