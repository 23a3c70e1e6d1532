import type { SessionRequest } from '../../../src/commands/index.ts';
import { secretOf } from '../../table/choices.ts';
import { abandon, acquire, acquireWith, begun, exclusive, readUpgradeable } from '../../table/table-harness.ts';

export const limitKinds = ['maxHold', 'lockDelay', 'keepFor'] as const;

export type LimitKind = (typeof limitKinds)[number];

/** The two requests by which session 1 starts a limit that outlives it. They must get the `token`-th grant of the table. */
export function limitCommands(kind: LimitKind, ms: number, token = 1): readonly SessionRequest[] {
  const name = `${kind} ${token}`;
  const first = [1, 2 * token - 1] as const;
  const second = [1, 2 * token] as const;
  if (kind === 'maxHold') {
    const options = { holdMsMax: ms, sticky: true, secret: secretOf(0) } as const;
    return [acquireWith(options, undefined, first, readUpgradeable(name)), begun(second, { name, token })];
  }
  if (kind === 'lockDelay') {
    return [acquireWith({ delayMs: ms }, undefined, first, exclusive(name)), abandon(second, { name, token })];
  }
  const header = { session: 1, sequence: second[1], mark: 0 };
  return [acquire(first, name), { ...header, kind: 'publish', name, token, value: '1', keepMs: ms }];
}
