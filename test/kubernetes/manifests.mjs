// What the test must know of each shipped manifest.

/**
 * - `nodes` is the StatefulSet, and `deployment` the Deployment beside it. Each name is also the label `app` of its pods.
 * - `podsMax` counts the pods that request resources, during a rollout.
 * - `running` and `restoring` are the variables that the manual says to set after the first start, and for a restore.
 * - `adapt` changes commands that the manual gives for holdfast.yaml, as it tells the reader to.
 */
export const manifests = {
  serve: {
    path: 'deploy/kubernetes/holdfast.yaml',
    nodes: 'holdfast',
    podsMax: 3,
    endpoint: 'holdfast:7400',
    running: { HOLDFAST_JOIN: 'true', HOLDFAST_SEALED: 'false' },
    restoring: { HOLDFAST_JOIN: 'false', HOLDFAST_SEALED: 'true' },
    adapt: (text) => text,
  },
  embedded: {
    path: 'deploy/kubernetes/embedded/app.yaml',
    nodes: 'shop',
    podsMax: 3,
    endpoint: 'shop-peers:7400',
    application: 'shop',
    running: { JOIN: 'true', SEALED: 'false' },
    restoring: { JOIN: 'false', SEALED: 'true' },
    adapt: (text) =>
      text
        .replaceAll('kubernetes/holdfast.yaml', 'kubernetes/embedded/app.yaml')
        .replaceAll(/(?<=statefulset\/|app=)holdfast|holdfast(?=-\d)/g, 'shop'),
  },
  autoscaled: {
    path: 'deploy/kubernetes/autoscaled/app.yaml',
    nodes: 'holdfast',
    deployment: 'shop',
    podsMax: 6,
    endpoint: 'holdfast:7400',
    application: 'shop',
    isFleet: true,
    running: { HOLDFAST_FOUNDED: 'true', HOLDFAST_SEALED: 'false' },
    restoring: { HOLDFAST_FOUNDED: 'false', HOLDFAST_SEALED: 'true' },
    adapt: (text) => text,
  },
  // Its workers use the nodes of `serve`, and have a trial of their own.
  sidecar: { path: 'deploy/sidecar/pod.yaml', podsMax: 6 },
};
