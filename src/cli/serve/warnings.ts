import { tildeFolderWarning } from '../common/home-path.ts';
import type { ConfigFile } from './config-file.ts';
import type { ServeSettings } from './settings.ts';
import { unknownVariables } from './unknown-variables.ts';

/** Describes settings that are valid, but probably not what the user wants. */
export function serveWarnings(
  settings: ServeSettings,
  file: ConfigFile | undefined,
  environment: NodeJS.ProcessEnv,
): readonly string[] {
  const repetition = file?.repetition;
  return [
    repetition === undefined ? undefined : `${repetition}, and only the last one counts`,
    ...unknownVariables(environment).map(({ warning }) => warning),
    tildeFolderWarning(settings.dataDir),
    dashboardWarning(settings),
  ].filter((warning) => warning !== undefined);
}

/** The dashboard runs in the node's own process, which neither certificates nor rules restrict. */
function dashboardWarning({ ui, auth, tls }: ServeSettings): string | undefined {
  if (ui === undefined || ui.tokenFile !== undefined || (auth === undefined && tls === undefined)) return undefined;
  const rights = ui.operate ? 'see and release' : 'see';
  return `every user of this machine can ${rights} all locks in the dashboard: give it a password with --ui-token-file`;
}
