import type { LockRequest } from './model.ts';
import type { Plan } from './plan.ts';

/** If all locks share one sequence of tokens: the steps that create a new token. Reentrant acquires do not. */
export function newTokensIn({ required, settings }: Plan): readonly number[] {
  const isShared = required.some(
    ({ step }) => step.kind === 'grant' && step.wants.some(({ name }) => settings.of(name).readTokens === 'shared'),
  );
  if (!settings.isGlobal || isShared) return [];
  const mayEnter = (want: LockRequest): boolean => want.reenters || settings.of(want.name).reentrant !== 'no';
  const minting = required.flatMap(({ step }, at) => {
    if (step.kind === 'grant' && step.wants.some(mayEnter)) return [];
    const token = step.kind === 'grant' ? step.token : step.kind === 'convert' ? step.becomes : undefined;
    return token === undefined ? [] : [{ at, token }];
  });
  return minting.sort((a, b) => a.token - b.token).map(({ at }) => at);
}
