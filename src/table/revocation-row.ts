import { FieldError, field } from '../commands/index.ts';
import type { Revocation, Session } from './records.ts';

/**
 * Reads the value of a revoked hold, without the session id at its beginning. Throws a `FieldError` if it is invalid.
 */
export function revocationField([session, token]: readonly [Session, number], cells: readonly unknown[]): Revocation {
  const [name, operator, actor, reason, handedOver] = field.tupleOf(cells, 'it', cells.length === 5 ? 5 : 4);
  if (handedOver !== undefined && handedOver !== true) throw new FieldError('its last value is not true');
  return {
    session,
    name: field.lockName(name, 'its name'),
    token,
    by: {
      session: field.positive(operator, 'the session that revoked it'),
      actor: field.actor(actor, 'its actor'),
      reason: field.reason(reason, 'its reason'),
    },
    isHandedOver: handedOver === true,
    isPersisted: true,
  };
}
