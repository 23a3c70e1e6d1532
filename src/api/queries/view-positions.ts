import { ConnectionError } from '../../errors.ts';
import { continuationOf, type ReadPosition } from '../../gateway/index.ts';

/** Public views show only their `appliedIndex`. */
const positions = new WeakMap<object, ReadPosition>();

/** Returns the view, and remembers where it was read. */
export function readAt<View extends object>({ clusterId, appliedIndex }: ReadPosition, view: View): View {
  positions.set(view, { clusterId, appliedIndex });
  return view;
}

/** Where a provider has read this view. It names no cluster if an application has made or copied the view. */
export const positionOfView = (view: object): ReadPosition => positions.get(view) ?? { appliedIndex: 0 };

/** Whether two views are from different clusters, so that they cannot be parts of one result. */
export const isOfOtherCluster = (first: object, later: object): boolean =>
  continuationOf(positionOfView(first), positionOfView(later)) === 'other-cluster';

/** Returns the later view. Throws a `ConnectionError` if it is from another cluster than the first. */
export function continuing<View extends object>(first: object, later: View): View {
  if (isOfOtherCluster(first, later)) throw clusterReplaced();
  return later;
}

export const clusterReplaced = (): ConnectionError =>
  new ConnectionError('the cluster was restored meanwhile: try again');
