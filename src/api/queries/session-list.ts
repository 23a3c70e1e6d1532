import { manySessionsLevel, type SessionView } from '../../commands/index.ts';
import { type Consistency, defaultPageLimits, type Gateway, type Query } from '../../gateway/index.ts';
import { type AsOf, decodeSessions, type SessionList } from './views.ts';

/**
 * Reads all sessions. Many are read in pages, so that no answer keeps a node or this process from its heartbeats. `level`:
 * the feature level of the cluster. Nodes of earlier levels know no pages, and have few sessions.
 */
export async function listSessions(
  ask: (query: Query) => Promise<{ readonly value: unknown } & AsOf>,
  { level, pages = defaultPageLimits }: Pick<Gateway, 'level' | 'pages'>,
  consistency: Consistency,
): Promise<SessionList> {
  if (level < manySessionsLevel) {
    const { value, appliedIndex } = await ask({ kind: 'sessions', consistency });
    return { sessions: decodeSessions(value), appliedIndex };
  }
  const sessions: SessionView[] = [];
  let appliedIndex = Number.POSITIVE_INFINITY;
  for (;;) {
    const answer = await ask({ kind: 'session-page', after: sessions.at(-1)?.session ?? 0, consistency });
    const page = decodeSessions(answer.value);
    sessions.push(...page);
    appliedIndex = Math.min(appliedIndex, answer.appliedIndex);
    if (page.length < pages.sessions) return { sessions, appliedIndex };
  }
}
