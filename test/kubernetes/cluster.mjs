// A manifest in its namespace: its pods, and the conditions that the steps wait for.
import { setTimeout as pause } from 'node:timers/promises';
import { grantsIn } from './history.mjs';

/** Covers the start of a pod, and DNS caches of 30 s. */
const timeoutMs = 120_000;
const replicas = 3;
const deploymentReplicasMin = 2;

export class Cluster {
  #signal;

  constructor({ manifest, namespace, copy, clients, signal }) {
    Object.assign(this, { manifest, namespace, copy, clients });
    this.apps = [manifest.nodes, manifest.deployment].filter((app) => app !== undefined);
    this.#signal = signal;
  }

  pods() {
    return this.namespace.pods(this.apps);
  }

  async apply() {
    await this.namespace.kubectl(['apply', '-f', this.manifest.path]);
  }

  async rolledOut() {
    const { nodes, deployment } = this.manifest;
    for (const workload of [`statefulset/${nodes}`, ...(deployment ? [`deployment/${deployment}`] : [])]) {
      await this.namespace.kubectl(['rollout', 'status', workload, '--timeout=5m']);
    }
  }

  /** Waits until all pods are there and ready, and none of `former` is among them. Resolves with them. */
  ready(former = []) {
    return this.#allPods('all pods to be ready', former, (pod) => pod.isRunning && pod.isReady);
  }

  running(former) {
    return this.#allPods('all pods to run', former, (pod) => pod.isRunning);
  }

  /** Waits until the cluster has a leader, and all pods of the StatefulSet vote. Resolves with that event `state`. */
  whole() {
    return this.until('all nodes of the StatefulSet to vote', async () => {
      const state = await this.#state();
      const voters = state.members?.filter(({ role }) => role === 'leader' || role === 'voter') ?? [];
      const nodes = voters.filter(({ id }) => new RegExp(`^${this.manifest.nodes}-\\d$`).test(id));
      return nodes.length === replicas && voters.some(({ role }) => role === 'leader') && state;
    });
  }

  /** Waits until every worker and every pod of the application has had a grant after `state`, and a keeper has its lock. */
  async granting(state, pods) {
    const { events } = this.clients;
    const servers = pods.filter(({ app }) => app === this.manifest.application).map(({ name }) => name);
    for (const name of ['worker-1', 'worker-2', 'worker-3', ...servers]) {
      const isFresh = ({ client, at, askedAt }) => client === name && (askedAt ?? at) > state.at;
      await this.#event(`a grant to ${name}`, () => grantsIn(events).some(isFresh));
    }
    const isKept = () => events.findLast(({ lock, kind }) => lock === 'kept' && kind !== 'error')?.kind === 'entered';
    await this.#event('a keeper to have its lock', isKept);
  }

  /** Resolves with the first result of `probe` that is truthy. */
  async until(what, probe, intervalMs = 1_000) {
    const giveUpAt = performance.now() + timeoutMs;
    for (;;) {
      this.#signal.throwIfAborted();
      this.clients.assertRunning();
      const found = await probe();
      if (found) return found;
      if (performance.now() > giveUpAt) throw new Error(`waited ${timeoutMs / 1_000} s in vain for ${what}`);
      await pause(intervalMs);
    }
  }

  #allPods(what, former, isGood) {
    const { nodes, deployment } = this.manifest;
    return this.until(what, async () => {
      const pods = await this.pods();
      const count = (name) => pods.filter(({ app }) => app === name).length;
      const areAll = count(nodes) === replicas && (!deployment || count(deployment) >= deploymentReplicasMin);
      return areAll && pods.every((pod) => isGood(pod) && !former.some(({ uid }) => uid === pod.uid)) && pods;
    });
  }

  #state() {
    const { events } = this.clients;
    const from = events.length;
    this.clients.askForState();
    return this.#event('the state of the cluster', () => events.slice(from).find(({ kind }) => kind === 'state'));
  }

  #event(what, probe) {
    return this.until(what, probe, 100);
  }
}
