import type { Failure } from '../gateway/index.ts';
import type { LinkFailure } from './link.ts';

/** Why no node serves a client, from the last failure of each endpoint. `dialled`: the endpoints that are being tried. */
export function unreachable(failures: ReadonlyMap<string, LinkFailure>, dialled: readonly string[]): Failure {
  const tried = [...failures].map(([endpoint, { text }]) =>
    text.startsWith(endpoint) ? text : `${endpoint}: ${text}`,
  );
  for (const endpoint of dialled) if (!failures.has(endpoint)) tried.push(`${endpoint}: no answer yet`);
  const text = `no node that serves could be reached (${tried.join('; ') || 'none was tried yet'})`;
  return { code: codeOf([...failures.values()]), text };
}

const codeOf = (failures: readonly LinkFailure[]): Failure['code'] => {
  const codes = failures.map((failure) => failure.code);
  if (codes.includes('NOT_READY')) return 'NOT_READY';
  if (codes.includes('WRONG_CLUSTER')) return 'WRONG_CLUSTER';
  if (codes.includes('QUARANTINED')) return 'QUARANTINED';
  if (codes.includes('UNAUTHENTICATED')) return 'PERMISSION_DENIED';
  return 'CONNECTION';
};
