import {
  cutMembers,
  flagName,
  givenAs,
  hashInPath,
  markedVariables,
  type Sources,
  tildeFolderWarning,
  type UnknownVariable,
  unknownVariables,
  variableName,
} from '../../config/index.ts';
import { isBlankDirectory } from '../../host/embedded/index.ts';
import { usageFailure } from '../output/exit-codes.ts';
import { overriddenDirectoryWarnings } from './overridden-directory.ts';
import type { ServeSettings } from './settings.ts';

/** The settings that decide which data a node opens, and with whom it begins a cluster. */
const decisiveKeys = ['config', 'dataDir', 'nodeId', 'members', 'join', 'founders', 'founded', 'sealed'] as const;

/** Those of them that decide where its data are. */
const placingKeys = ['config', 'dataDir', 'nodeId', 'members'] as const;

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
  await refuseMarkedPlace(settings, sources);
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

/** `serve` of release 0.9.0 ignored a variable behind a byte-order mark, so a node that looks blank may have data elsewhere. */
async function refuseMarkedPlace({ dataDir }: ServeSettings, { environment }: Sources): Promise<void> {
  const marked = markedVariables(environment);
  const name = placingKeys.map(variableName).find((each) => marked[each] !== undefined);
  if (name === undefined || !(await isBlankDirectory(dataDir))) return;
  throw usageFailure(
    `${name} has a byte-order mark before its name, and ${dataDir} has no data. Release 0.9.0 ignored that variable, so this ` +
      'node may have data elsewhere: check that, and save the env file as UTF-8 without a byte-order mark',
  );
}

/** Describes the values of decisive settings that were given, but do not count. */
function ignoredValues(sources: Sources, repeatedFlags: readonly string[]): readonly string[] {
  const { environment, file } = sources;
  const unknown = unknownVariables(environment).filter((variable) => !isHarmless(variable, sources));
  return decisiveKeys.flatMap((key) => {
    const repetition = repeatedFlags.includes(key) ? `${flagName(key)} is repeated` : file?.repetitionIn(key);
    const misspelt = unknown.filter(({ meant }) => meant === variableName(key)).map(({ warning }) => warning);
    return repetition === undefined ? misspelt : [`${repetition}: give it once`, ...misspelt];
  });
}

/**
 * A name such as `HOLDFAST_NODE_IP` may be the user's own, if the settings that it resembles have their values. That says less
 * of `dataDir`, which the image and the systemd unit always set.
 */
function isHarmless({ meant, resembled, isEvident }: UnknownVariable, sources: Sources): boolean {
  if (resembled === undefined || (meant === variableName('dataDir') && isEvident === true)) return false;
  return decisiveKeys
    .filter((key) => resembled.includes(variableName(key)))
    .every((key) => (key === 'config' ? sources.file : givenAs(key, sources)) !== undefined);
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
