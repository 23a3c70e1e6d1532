import type { MetricsSource } from './source.ts';

/** The open nodes and clients of this process in the order in which they were opened, with what to call at the end. */
const live = new Map<MetricsSource, Set<() => void>>();

const byName = new Map<string, readonly MetricsSource[]>();

/** For each label of clients, a number up to which all are in use. */
const usedUpTo = new Map<string, number>();

export const liveSources = (): readonly MetricsSource[] => [...live.keys()];

/** Calls `end` when the node or client is closed. */
export const whenRemoved = (source: MetricsSource, end: () => void): void => void live.get(source)?.add(end);

/**
 * Adds a node or client to the metrics of the process. Two clients often have the same label, and equal series would
 * break the output, so a name that is in use gets a number. The returned function removes the source.
 */
export function addSource(source: MetricsSource): { readonly source: MetricsSource; readonly remove: () => void } {
  const added = { ...source, name: freeNameFor(source) };
  live.set(added, new Set());
  byName.set(added.name, [...(byName.get(added.name) ?? []), added]);
  return { source: added, remove: () => remove(added) };
}

function freeNameFor(source: MetricsSource): string {
  const nameWith = (number: number): string => (number === 1 ? source.name : `${source.name}-${number}`);
  const isClient = source.type === 'client';
  let number = isClient ? (usedUpTo.get(source.name) ?? 0) + 1 : 1;
  while (byName.get(nameWith(number))?.some((other) => canBeConfused(source, other)) === true) number += 1;
  if (isClient) usedUpTo.set(source.name, number);
  return nameWith(number);
}

function remove(source: MetricsSource): void {
  const ends = live.get(source);
  const namesakes = byName.get(source.name)?.filter((other) => other !== source) ?? [];
  if (namesakes.length > 0) byName.set(source.name, namesakes);
  else byName.delete(source.name);
  usedUpTo.clear();
  live.delete(source);
  for (const end of ends ?? []) end();
}

/** Nodes of different clusters are told apart by their label `cluster`, once it is known. */
function canBeConfused(one: MetricsSource, other: MetricsSource): boolean {
  const [cluster, otherCluster] = [one.clusterId(), other.clusterId()];
  return one.type === other.type && (cluster === undefined || otherCluster === undefined || cluster === otherCluster);
}
