/** Removes the warnings of programs without a logger that show `maxHold` or a forced release, and so lose a lock on purpose. */
export const withoutShownLosses = (stderr: string): string =>
  stderr.replace(
    /^.*HoldfastWarning: lost .*reason "(?:overdue|forced)".*\n(?:\(Use `node --trace-warnings.*\n)?/gm,
    '',
  );
