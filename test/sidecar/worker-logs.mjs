// Judges the logs of examples/python/worker.py. Each line begins with its time, as Docker and kubectl print it with --timestamps.

/** The steps in a log, in their order. */
export function stepsIn(log) {
  return [...log.matchAll(/^(\S+) works on step (\d+) of (\d+) with token (\d+)(, and stops)?/gm)].map(
    ([, time, step, steps, token, note]) => ({
      at: Date.parse(time),
      token: Number(token),
      stepsLeft: Number(steps) - Number(step),
      isStopping: note !== undefined,
    }),
  );
}

/**
 * A sidecar that is stopped too early renews for 15 s, and its last promise lasts 9 s. So only a job that goes on for longer shows
 * the order of the stops.
 */
const stepsAfterStopMin = 25;

/** Whether the worker has just begun a job, so that enough of it is left after a stop. */
export const hasJustBegun = (log) => stepsIn(log).at(-1)?.stepsLeft >= stepsAfterStopMin + 10;

/** What is wrong with the log of a worker that was stopped at the begin of a job. */
export function faultsOfStop(log) {
  const steps = stepsIn(log).filter(({ isStopping }) => isStopping);
  const token = steps[0]?.token;
  return [
    steps.length < stepsAfterStopMin && `only ${steps.length} steps came after the stop signal`,
    steps.at(-1)?.stepsLeft !== 0 && 'the last step is missing',
    steps.some((step) => step.token !== token) && 'the worker began another job',
    !log.includes(`has finished the job with token ${token}\n`) && 'the hold did not last until the end of the job',
    !log.trimEnd().endsWith('has stopped') && 'the worker did not exit by itself',
  ].filter(Boolean);
}

/** The steps that came after one with a higher token. */
export function overlapsIn(logs) {
  const steps = logs.flatMap(stepsIn).toSorted((one, other) => one.at - other.at);
  return steps
    .filter(({ token }, at) => token < steps[at - 1]?.token)
    .map((step) => `two workers had the lock: ${JSON.stringify(step)}`);
}
