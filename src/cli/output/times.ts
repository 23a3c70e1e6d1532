/** Formats a time in the time zone of this host, such as `2026-11-03 14:02:11`. */
export function localTime(wallMs: number): string {
  const time = new Date(wallMs);
  const two = (figure: number): string => String(figure).padStart(2, '0');
  const day = [time.getFullYear(), two(time.getMonth() + 1), two(time.getDate())].join('-');
  return `${day} ${[time.getHours(), time.getMinutes(), time.getSeconds()].map(two).join(':')}`;
}

/** For people a local time, and for programs that read a pipe ISO 8601 in UTC. */
export const shownTime = (wallMs: number): string =>
  process.stdout.isTTY ? localTime(wallMs) : new Date(wallMs).toISOString();

/** Formats the age of a timestamp for display. Clocks of different machines may differ. */
export const ago = (wallMs: number): string => `${lasting(Math.max(0, Date.now() - wallMs))} ago`;

/** Formats a duration for display, such as `3 min`. */
export function lasting(ms: number): string {
  const seconds = Math.round(ms / 1_000);
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7_200) return `${Math.round(seconds / 60)} min`;
  return `${Math.round(seconds / 3_600)} h`;
}
