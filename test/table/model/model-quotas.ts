import type { QuotaUsage, TableLimits } from '../../../src/commands/index.ts';
import type { Model } from './model.ts';
import { bytesOf } from './model-registers.ts';

/** Counts the lists of the model anew, while the table keeps totals. */
export function quotasOf(model: Model, limits: TableLimits): readonly QuotaUsage[] {
  const { claims, sessions, level, known, registers, results, runs } = model;
  return [
    { quota: 'sessions', used: sessions.length, limit: level >= 5 ? limits.sessionsMax : limits.earlySessionsMax },
    { quota: 'locks', used: known.size, limit: limits.locksMax },
    { quota: 'leases', used: claims.filter(({ leaseId }) => leaseId !== undefined).length, limit: limits.leasesMax },
    { quota: 'sticky_holds', used: claims.filter(({ options }) => options?.sticky).length, limit: limits.stickyMax },
    { quota: 'registers', used: registers.all().length, limit: limits.registersMax },
    { quota: 'register_bytes', used: bytesOf(registers.all()), limit: limits.registerBytesMax },
    { quota: 'results', used: results.all.length, limit: limits.resultsMax },
    { quota: 'result_bytes', used: bytesOf(results.all), limit: limits.resultBytesMax },
    { quota: 'node_ids', used: runs.starts.length, limit: limits.nodesMax },
  ];
}
