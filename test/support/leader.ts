/** The status of the leader with the highest term. A former leader may not know of that term yet. */
export const newestLeader = <Status extends { readonly role: string; readonly term: number }>(
  statuses: readonly (Status | undefined)[],
): Status | undefined =>
  statuses.flatMap((status) => (status?.role === 'leader' ? [status] : [])).sort((a, b) => b.term - a.term)[0];
