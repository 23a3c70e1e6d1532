/** Where an answer was read. Each cluster has a log of its own, so an index means nothing without its cluster. */
export interface ReadPosition {
  /** Absent if it is not known, as in a position that an application has written down as a number. */
  readonly clusterId?: string | undefined;
  readonly appliedIndex: number;
}

/** `earlier` usually means that another node has answered, and lags behind. */
export type Continuation = 'earlier' | 'same' | 'later' | 'other-cluster';

/**
 * How an answer relates to the position at which a read left off. Every read that continues asks this, and then goes on,
 * starts again or fails, as its contract allows. A position without a cluster is compared by its index alone.
 */
export function continuationOf(leftOff: ReadPosition, answer: ReadPosition): Continuation {
  const areKnown = leftOff.clusterId !== undefined && answer.clusterId !== undefined;
  if (areKnown && leftOff.clusterId !== answer.clusterId) return 'other-cluster';
  if (answer.appliedIndex === leftOff.appliedIndex) return 'same';
  return answer.appliedIndex < leftOff.appliedIndex ? 'earlier' : 'later';
}

/**
 * The position of a list after one more page: the earliest of its pages, so that the events after it have every change that
 * the list lacks. Undefined if the page is from another cluster, and the list must start again.
 */
export function positionOfPages(soFar: ReadPosition | undefined, page: ReadPosition): ReadPosition | undefined {
  const continuation = soFar === undefined ? 'earlier' : continuationOf(soFar, page);
  if (continuation === 'other-cluster') return undefined;
  return continuation === 'earlier' ? { clusterId: page.clusterId, appliedIndex: page.appliedIndex } : soFar;
}
