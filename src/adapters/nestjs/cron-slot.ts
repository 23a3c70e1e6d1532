import { types } from 'node:util';
import { wrongType } from '../../errors.ts';
import { fieldOf } from '../../platform/index.ts';

/** What `@Cron` of `@nestjs/schedule` writes down at a method. */
interface CronMetadata {
  readonly cronTime: unknown;
  readonly name?: string;
  readonly timeZone?: string;
  readonly utcOffset?: number;
}

/** A job of the package `cron`. */
interface CronJob {
  /** Absent in older versions. */
  readonly isCallbackRunning?: boolean;
  readonly cronTime: {
    readonly source: unknown;
    readonly timeZone?: string | undefined;
    readonly utcOffset?: number | undefined;
    getNextDateFrom(from: Date, zone?: string): { toMillis(): number };
  };
}

/** `SchedulerRegistry` of `@nestjs/schedule`. */
export interface JobRegistry {
  getCronJobs(): ReadonlyMap<string, CronJob>;
}

export const isJobRegistry = (value: unknown): value is JobRegistry =>
  typeof fieldOf(value, 'getCronJobs') === 'function';

/** The longest time between two ticks: `0 0 29 2 *` can take eight years. */
const yearsMax = 9;

/**
 * The latest scheduled time of a method with `@Cron`, in milliseconds since 1970. The job calls the method without telling it
 * that time, and at the earliest then.
 */
export function scheduledTimeOf(method: object, registry: JobRegistry | undefined, now: number): number {
  const options: CronMetadata | undefined = Reflect.getMetadata('SCHEDULE_CRON_OPTIONS', method);
  if (options === undefined) throw wrongType('@OncePerTick is for methods with @Cron; call oncePerTick for all others');
  const { cronTime } = options;
  if (types.isDate(cronTime)) return cronTime.getTime();
  const job = registry && jobOf(options, registry.getCronJobs());
  if (job !== undefined) return latestBefore(job, now);
  throw wrongType(`@OncePerTick found no job for ${String(cronTime)}: ${adviceFor(options, registry)}`);
}

function adviceFor({ name }: CronMetadata, registry: JobRegistry | undefined): string {
  if (registry === undefined) return 'import ScheduleModule.forRoot()';
  const absent = 'it has not started yet, or was deleted';
  return name === undefined ? `if setTime changes its times, give it a name in @Cron; otherwise ${absent}` : absent;
}

/** The job itself if it has a name, otherwise any that has the same times. */
function jobOf(options: CronMetadata, jobs: ReadonlyMap<string, CronJob>): CronJob | undefined {
  const { cronTime, name, utcOffset } = options;
  if (name !== undefined) return jobs.get(name);
  const local = utcOffset === undefined ? Intl.DateTimeFormat().resolvedOptions().timeZone : undefined;
  const timeZone = options.timeZone ?? local;
  // With NestJS 10, a job in local time has no zone.
  return [...jobs.values()].find(
    ({ cronTime: time }) =>
      String(time.source) === String(cronTime) && (time.timeZone ?? local) === timeZone && time.utcOffset === utcOffset,
  );
}

/** Looks back twice as far each time, because a job only knows its next time after another one. */
function latestBefore({ cronTime }: CronJob, now: number): number {
  const { timeZone, utcOffset } = cronTime;
  const zone = timeZone ?? (utcOffset === undefined ? undefined : zoneOf(utcOffset));
  const nextAfter = (ms: number): number => cronTime.getNextDateFrom(new Date(ms), zone).toMillis();
  for (let backMs = 1_000; backMs < yearsMax * 366 * 86_400_000; backMs *= 2) {
    let found = nextAfter(now - backMs);
    if (found > now) continue;
    for (let next = nextAfter(found); next <= now; next = nextAfter(found)) found = next;
    return found;
  }
  throw wrongType('@OncePerTick needs a schedule with at least one time in the past');
}

/** `UTC+5:30` for 330 minutes. */
const zoneOf = (minutes: number): string => {
  const size = Math.abs(minutes);
  return `UTC${minutes < 0 ? '-' : '+'}${Math.floor(size / 60)}:${String(size % 60).padStart(2, '0')}`;
};
