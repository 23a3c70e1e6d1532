const notice =
  /^.*HoldfastWarning: .* is not ready after 5000 ms: .*; still trying, .*\n?(?:\(Use `\w+ --trace-warnings.*\n?)?/gm;

/**
 * Removes the notice that a node needs over five seconds to start. A new cluster can take that long on a busy machine,
 * or after a split vote. A start that fails still shows as an error.
 */
export const withoutSlowStarts = (stderr: string): string => stderr.replace(notice, '');
