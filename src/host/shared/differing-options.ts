// The node runs with the options of the process that hosts it, so those of the other processes have no effect until then.

import { createHash } from 'node:crypto';
import type { NodeSettings } from '../../settings.ts';
import type { HostRecord } from '../embedded/index.ts';

/** A hash of each option of the node itself, because values can be secret. Files count by their path, because they are reloaded. */
export function optionHashes(settings: NodeSettings): Readonly<Record<string, string>> {
  const { securityAsGiven, insecure, listen, healthListen, journal, avoidLeadership, limits, timings } = settings;
  const options = {
    ...securityAsGiven,
    insecure,
    listen,
    advertise: settings.advertise,
    healthListen,
    journal,
    avoidLeadership,
    limits,
    heartbeatInterval: timings.heartbeatIntervalMs,
    electionTimeout: timings.electionTimeoutMs,
    diskStallTimeout: timings.diskStallTimeoutMs,
  };
  return Object.fromEntries(Object.entries(options).map(([name, value]) => [name, hashOf(value)]));
}

/** Names the options in which this process differs from the host. Undefined if the record shows none. */
export function differenceWarning({ pid, options = {} }: HostRecord, settings: NodeSettings): string | undefined {
  const differing = Object.entries(optionHashes(settings)).filter(([name, hash]) => (options[name] ?? hash) !== hash);
  if (differing.length === 0) return undefined;
  return (
    `${differing.map(([name]) => name).join(', ')}: this process differs from process ${pid}, whose options apply while it hosts ` +
    'the shared node: give all processes that share a data directory the same options'
  );
}

const hashOf = (value: unknown = null): string =>
  createHash('sha256').update(JSON.stringify(value)).digest('base64url');
