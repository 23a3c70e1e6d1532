import { nowMs } from '../clock.ts';
import type { Commands, LoadReport, Window } from '../load-generator/messages.ts';
import type { LoadProcess } from '../processes/load-process.ts';
import type { Round } from './round.ts';

/** Workers at some load generators. */
export interface Load {
  readonly workers: ReadonlyMap<LoadProcess, number>;
  readonly naming: Commands['load']['naming'];
  readonly name: string;
  readonly isLocal?: Commands['load']['isLocal'];
}

/** What a load came to. */
export interface LoadOutcome {
  readonly seconds: number;
  /** Of the load generators with workers. */
  readonly reports: readonly LoadReport[];
  /** The slowest event loop of all load generators. */
  readonly loopDelayMs: number;
}

/** More failures than this part of all requests, and the figures would be about something else. */
const failureRatioMax = 0.01;

/** Runs a load over one window, and waits until none of its calls is open. */
export async function runLoad(round: Round, load: Load): Promise<LoadOutcome> {
  const window = windowOf(round);
  const { generators } = round.deployment;
  const reports = await Promise.all(
    generators.map((generator) =>
      generator.ask('load', { ...window, ...load, workers: load.workers.get(generator) ?? 0, name: load.name }),
    ),
  );
  const working = reports.filter(({ grants }) => grants.length > 0);
  checkFailures(working);
  return {
    seconds: (window.untilMs - window.fromMs) / 1_000,
    reports: working,
    loopDelayMs: Math.max(...reports.map(({ loopDelayMs }) => loopDelayMs)),
  };
}

/** The window of a load that starts now. */
export function windowOf({ settings }: Round): Window {
  const fromMs = nowMs() + settings.warmMs;
  return { fromMs, untilMs: fromMs + settings.windowMs };
}

/** Throws if too many requests have failed. */
export function checkFailures(reports: readonly Pick<LoadReport, 'failures' | 'firstFailure' | 'allPairs'>[]): void {
  const failures = reports.reduce((sum, report) => sum + report.failures, 0);
  const pairs = reports.reduce((sum, report) => sum + report.allPairs, 0);
  if (failures <= pairs * failureRatioMax) return;
  const first = reports.find(({ firstFailure }) => firstFailure !== undefined)?.firstFailure;
  throw new Error(`${failures} requests failed while ${pairs} pairs were done; the first: ${first}`);
}
