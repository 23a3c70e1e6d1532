// This release has the modules, the feature level and the messages of 0.5.0.
export { releaseIn } from './release-0.5.0.mjs';
