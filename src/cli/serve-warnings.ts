import type { ConfigFile } from './config-file.ts';
import type { ServeSettings } from './serve-settings.ts';

/** Describes settings that are valid, but probably not what the user wants. */
export function serveWarnings(settings: ServeSettings, file: ConfigFile | undefined): readonly string[] {
  const repetition = file?.repetition;
  return [
    repetition === undefined ? undefined : `${repetition}, and only the last one counts`,
    dashboardWarning(settings),
  ].filter((warning) => warning !== undefined);
}

/** The dashboard runs in the node's own process, which neither certificates nor rules restrict. */
function dashboardWarning({ ui, auth, tls }: ServeSettings): string | undefined {
  if (ui === undefined || ui.tokenFile !== undefined || (auth === undefined && tls === undefined)) return undefined;
  const rights = ui.operate ? 'see and release' : 'see';
  return `every user of this machine can ${rights} all locks in the dashboard: give it a password with --ui-token-file`;
}
