import { givenAs, givenText, type Settings, type Sources } from './sources.ts';

/** Describes settings of a node that are valid, but have no effect, or hardly the one that the user wants. */
export function settingWarnings(
  settings: Partial<Pick<Settings, 'join' | 'dataDir'>>,
  sources: Sources,
): readonly string[] {
  const repetition = sources.file?.repetition;
  const nodeNames = givenAs('tlsNodeNames', sources);
  const hasTls = (givenAs('tlsDir', sources) ?? givenAs('tlsCert', sources)) !== undefined;
  return [
    repetition === undefined ? undefined : `${repetition}, and only the last one counts`,
    // A node that joins never forms a cluster.
    settings.join === true ? undefined : cutMembers(sources),
    nodeNames === undefined || hasTls
      ? undefined
      : `${nodeNames} is ignored without certificates: set HOLDFAST_TLS_DIR as well`,
    hashInPath(settings.dataDir, sources),
  ].filter((warning) => warning !== undefined);
}

/** Describes a list of members as `${SELF},${PEERS}` leaves it without peers. Undefined for any other list. */
export function cutMembers(sources: Sources): string | undefined {
  if (!/^[^,]+,\s*$/.test(givenText('members', sources) ?? '')) return undefined;
  return (
    `${givenAs('members', sources)} has a comma after its only member. Without the others, each copy is a cluster of its own, ` +
    'and all can hold the same lock. List all members at the first start; for a single node, remove the comma'
  );
}

/** Describes a data directory whose path seems to end with a comment. Undefined for any other. */
export function hashInPath(dataDir: string | undefined, sources: Sources): string | undefined {
  if (!/\s#/.test(dataDir ?? '')) return undefined;
  return (
    `${givenAs('dataDir', sources)} has a "#", which counts as a part of the path ${JSON.stringify(dataDir)}: ` +
    'move the comment to a line of its own. If that directory has data, stop the node and rename it first'
  );
}
