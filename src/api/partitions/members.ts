import { createHash } from 'node:crypto';
import { isLegacyWorker } from '../../commands/index.ts';
import type { LockInspection } from '../queries/index.ts';
import { calling, claimsIn, leaving } from './claims.ts';
import type { Planned } from './plan.ts';

/** A worker that is not leaving, as a view of the semaphore shows it. */
export interface Member extends Planned {
  readonly token: number;
  readonly metadata: string;
  /** Whether it has a share. Otherwise it is a newcomer. */
  readonly isAdmitted: boolean;
}

/** The members in a view of the semaphore `name`, the oldest first. Release 0.3.0 knows no newcomers. */
export function membersIn({ holders }: LockInspection, name: string, count: number): readonly Member[] {
  const staying = holders.filter(({ metadata }) => metadata !== leaving);
  const hasLegacy = staying.some(({ permits }) => isLegacyWorker(permits, count));
  return staying.map(({ token, permits, metadata: text }) => {
    const metadata = text ?? '';
    return {
      ...claimsIn(metadata, count),
      token,
      metadata,
      rank: createHash('sha256').update(`${token} ${name}`).digest().readUInt32BE(0),
      isLegacy: isLegacyWorker(permits, count),
      isAdmitted: hasLegacy || (metadata !== '' && metadata !== calling),
    };
  });
}
