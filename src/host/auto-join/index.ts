/**
 * Decides for a process of a fleet whether it hosts a node. The process looks for the cluster of its founders, asks for a
 * place in it, and otherwise uses the nodes of others (see docs/fleets.md).
 */

export { ClusterSearch, type SearchResult } from './cluster-search.ts';
export { discovererOf } from './discovery.ts';
export { JoiningHost } from './joining-host.ts';
export { JoiningProcess, type JoiningProcessDeps } from './joining-process.ts';
export { checkJoiningOptions, expandFounders, type JoiningSettings } from './joining-settings.ts';
export type { LocalNode, StartNode } from './local-node.ts';
export { directoryChanged, type OwnData, otherData } from './own-data.ts';
export { StatusProbes } from './status-probes.ts';
