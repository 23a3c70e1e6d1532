/**
 * The environment of the watchdog's own process. It lacks `NODE_OPTIONS`, because what the user preloads or debugs must
 * not run there. Only the loaders of Yarn's Plug'n'Play stay: without them, Node.js cannot read the watchdog's files.
 */
export function watchdogEnvironment({ NODE_OPTIONS: options = '', ...others }: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const loaders = options.match(preload)?.filter((option) => yarnLoader.test(option)) ?? [];
  return loaders.length === 0 ? others : { ...others, NODE_OPTIONS: loaders.join(' ') };
}

/** An option that loads a file, whose path is in quotes if it has blanks. */
const preload = /(?<=^|\s)(?:-r|--require|--import|--(?:experimental-)?loader)[= ](?:"(?:\\.|[^"\\])*"|\S+)/g;

const yarnLoader = /[\\/]\.pnp\.(?:c?js|loader\.mjs)"?$/;
