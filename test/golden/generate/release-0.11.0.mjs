import { releaseIn as formerReleaseIn } from './release-0.10.0.mjs';

/** This release has the formats, the messages and the feature level of 0.10.0. */
export const releaseIn = formerReleaseIn;
