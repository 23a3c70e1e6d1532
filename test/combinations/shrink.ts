import type { Rule } from './journal.ts';
import { run } from './run.ts';
import { scenarioOf } from './scenario.ts';
import type { Scenario, Step } from './steps.ts';

/** The story of the shortest scenario that was found to violate the same rule as this seed. */
export async function reportOf(seed: number, rule: Rule): Promise<string> {
  const scenario = await shrink(scenarioOf(seed), rule);
  const { lines } = await run(scenario);
  const { sessionTtl, networkDelay, level, polls, isCrowded, hasSmallBounds, maxEventLoopBlock, steps } = scenario;
  return [
    `seed ${seed} violates ${rule}. Repeat it with: npm run combinations -- --seed ${seed}`,
    `shrunk to ${steps.length} steps, with ${JSON.stringify({ sessionTtl, networkDelay, level, polls, isCrowded, hasSmallBounds, maxEventLoopBlock })}:`,
    ...lines.slice(0, lines.findIndex((line) => line.includes(`VIOLATION of ${rule}`)) + 1),
  ].join('\n');
}

/**
 * Removes steps, and then options of requests, for as long as the rule is violated. The shrinker of fast-check would keep
 * each episode whole.
 */
async function shrink(scenario: Scenario, rule: Rule): Promise<Scenario> {
  let { steps } = scenario;
  const adopt = async (candidate: readonly Step[]): Promise<boolean> => {
    const isViolated = (await run({ ...scenario, steps: candidate })).violations.has(rule);
    if (isViolated) steps = candidate;
    return isViolated;
  };
  for (const size of [16, 8, 4, 2, 1, 1]) {
    for (let at = steps.length - size; at >= 0; at -= size) await adopt(steps.toSpliced(at, size));
  }
  for (const [at, step] of steps.entries()) {
    if (step.kind !== 'request') continue;
    const { kind, role, way, target, ...extras } = step;
    let kept = Object.entries(extras);
    for (const name of Object.keys(extras)) {
      const fewer = kept.filter(([other]) => other !== name);
      if (await adopt(steps.with(at, { kind, role, way, target, ...Object.fromEntries(fewer) }))) kept = fewer;
    }
  }
  return { ...scenario, steps };
}
