import { releaseIn as formerReleaseIn } from './release-0.8.0.mjs';

/** This release has the modules and the feature level of 0.8.0. It can ask whether the cluster still has a session. */
export async function releaseIn(root) {
  const { further, ...release } = await formerReleaseIn(root);
  const query = { kind: 'position', session: 4, sequence: 0, consistency: 'linearizable' };
  return { ...release, further: { ...further, clientMessages: [...further.clientMessages, { kind: 'query', id: 1, query }] } };
}
