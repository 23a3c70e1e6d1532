/** The names under which a sweep records what its chart shows. */
export const sweepFigures = {
  part: 'sweep',
  capacity: 'capacity',
  offered: 'offered',
  succeeded: 'succeeded',
} as const;
