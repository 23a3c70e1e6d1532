import {
  cutMembers,
  flagName,
  hashInPath,
  type Sources,
  tildeFolderWarning,
  unknownVariables,
  variableName,
} from '../../config/index.ts';
import { isBlankDirectory } from '../../host/embedded/index.ts';
import { usageFailure } from '../output/exit-codes.ts';
import { overriddenDirectoryWarnings } from './overridden-directory.ts';
import type { ServeSettings } from './settings.ts';

/** The settings that decide which data a node opens, and with whom it begins a cluster. */
const decisiveKeys = ['config', 'dataDir', 'nodeId', 'members', 'join', 'founders', 'founded', 'sealed'] as const;

/**
 * Throws if a blank node could begin a cluster although its members or its directory look wrong. That cluster would grant the
 * locks of the intended one again. Any other node starts, and logs these doubts as warnings. `repeatedFlags`: the keys of the
 * flags that were given with several values.
 */
export async function refuseDoubtfulStart(
  settings: ServeSettings,
  sources: Sources,
  repeatedFlags: readonly string[],
): Promise<void> {
  const doubts = [
    ...ignoredValues(sources, repeatedFlags),
    cutMembers(sources),
    hashInPath(settings.dataDir, sources),
    tildeFolderWarning(settings.dataDir),
    ...(await overriddenDirectoryWarnings(settings, sources)),
  ].filter((doubt) => doubt !== undefined);
  if (doubts.length === 0 || !(await mayBeginCluster(settings))) return;
  throw usageFailure(`this node must not begin a new cluster: ${doubts.join('\n')}`);
}

/** Describes the values of decisive settings that were given, but do not count. */
function ignoredValues({ environment, file }: Sources, repeatedFlags: readonly string[]): readonly string[] {
  const unknown = unknownVariables(environment);
  return decisiveKeys.flatMap((key) => {
    const repetition = repeatedFlags.includes(key) ? `${flagName(key)} is repeated` : file?.repetitionIn(key);
    const misspelt = unknown.filter(({ meant }) => meant === variableName(key)).map(({ warning }) => warning);
    return repetition === undefined ? misspelt : [`${repetition}: give it once`, ...misspelt];
  });
}

/** A sealed cluster does not count. It grants nothing until an operator restores or unseals it. */
async function mayBeginCluster(settings: ServeSettings): Promise<boolean> {
  const { nodeId, dataDir, join, founders = {}, founded, sealed } = settings;
  if (join === true || founded === true || sealed === true) return false;
  if (!(await isBlankDirectory(dataDir))) return false;
  if (join !== 'auto') return true;
  const { expandFounders } = await import('../../host/auto-join/index.ts');
  return Object.hasOwn(typeof founders === 'string' ? expandFounders(founders) : founders, nodeId);
}
