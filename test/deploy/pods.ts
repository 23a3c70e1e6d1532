import { randomInt } from 'node:crypto';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { run } from '../support/cli.ts';
import { freePorts } from '../support/ports.ts';
import type { ProcessCluster } from '../support/process-cluster.ts';
import { Subprocess } from '../support/subprocess.ts';
import { until } from '../support/waiting.ts';
import { at, documentsIn, listAt, textAt, type Yaml } from './yaml.ts';

const repository = fileURLToPath(new URL('../..', import.meta.url));
const cli = join(repository, 'dist/src/cli/main.js');
const podNetwork = new URL('pod-network.mjs', import.meta.url);
const namespace = 'default';

const [grpc, health, http] = await freePorts(3);
/** The ports of this machine that stand for those of the manifests. */
const ports: Readonly<Record<string, number | undefined>> = { 7400: grpc, 8400: health, 8080: http };
const subnet = `127.${randomInt(1, 255)}.${randomInt(255)}`;
let podCount = 0;

/** A StatefulSet or Deployment. */
export interface Workload {
  readonly manifest: Manifest;
  readonly object: Yaml;
}

/** The objects of a manifest. */
export class Manifest {
  readonly path: string;
  readonly #objects: readonly Yaml[];

  constructor(path: string) {
    this.path = join(repository, path);
    this.#objects = documentsIn(readFileSync(this.path, 'utf8'));
  }

  all(kind: string): readonly Yaml[] {
    return this.#objects.filter((each) => textAt(each, 'kind') === kind);
  }

  object(kind: string, name: string): Yaml {
    const found = this.all(kind).find((each) => textAt(each, 'metadata.name') === name);
    if (found === undefined) throw new Error(`${this.path} has no ${kind} ${name}`);
    return found;
  }

  workload(kind: 'StatefulSet' | 'Deployment', name: string): Workload {
    return { manifest: this, object: this.object(kind, name) };
  }
}

/**
 * A process with the arguments and environment of a pod. It has a new loopback address, and finds the others only by the
 * names that the services of the manifest give them. Only the ports and the path of the volume differ from a real pod.
 */
export class Pod extends Subprocess {
  readonly name: string;
  readonly workload: Yaml;
  readonly host: string;

  constructor({ manifest, object }: Workload, name: string, host: string, env: NodeJS.ProcessEnv) {
    super(argumentsOf(containerOf(object)), {
      cwd: dirname(manifest.path),
      env,
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    this.name = name;
    this.workload = object;
    this.host = host;
  }

  /** Asks the port that has this name in the manifest. */
  get(port: string, path: string): Promise<Response> {
    const declared = listAt(containerOf(this.workload), 'ports').find((each) => at(each, 'name') === port);
    return fetch(`http://${this.host}:${ports[textAt(declared, 'containerPort')]}${path}`);
  }

  /** The status of the answer to a probe of the manifest; undefined if nothing answers. */
  probe(kind: 'startupProbe' | 'readinessProbe' | 'livenessProbe'): Promise<number | undefined> {
    const request = at(containerOf(this.workload), `${kind}.httpGet`);
    return this.get(textAt(request, 'port'), textAt(request, 'path')).then(
      ({ status }) => status,
      () => undefined,
    );
  }

  /** Whether a pod that has just started is ready. Kubernetes asks its readiness only after its startup probe. */
  async isReady(): Promise<boolean> {
    const hasStartupProbe = at(containerOf(this.workload), 'startupProbe') !== undefined;
    if (hasStartupProbe && (await this.probe('startupProbe')) !== 200) return false;
    return (await this.probe('readinessProbe')) === 200;
  }
}

export const untilReady = (pods: readonly Pod[]): Promise<boolean> =>
  until(`ready pods: ${pods.map(({ name }) => name).join(', ')}`, async () =>
    (await Promise.all(pods.map((pod) => pod.isReady()))).every(Boolean),
  );

/** Starts one pod. `changed` are variables that the manifest has got since the others were started. */
export function startPod(
  cluster: ProcessCluster,
  workload: Workload,
  name: string,
  changed: NodeJS.ProcessEnv = {},
): Pod {
  const host = `${subnet}.${++podCount}`;
  const variables = variablesOf(workload.object, name, host, cluster.dataDir(name));
  const pod = cluster.add(
    name,
    new Pod(workload, name, host, { ...variables, ...changed, ...networkOf(cluster, host) }),
  );
  publishNames(cluster, workload.manifest);
  return pod;
}

/** Starts the pods of a StatefulSet that do not run, as Kubernetes does. Returns all of them when they are ready. */
export async function rollOut(cluster: ProcessCluster, set: Workload): Promise<readonly Pod[]> {
  const pods: Pod[] = [];
  for (let index = 0; index < Number(textAt(set.object, 'spec.replicas')); index += 1) {
    const name = `${textAt(set.object, 'metadata.name')}-${index}`;
    if (at(set.object, 'spec.podManagementPolicy') !== 'Parallel') await untilReady(pods);
    pods.push(podsOf(cluster).find((pod) => pod.name === name) ?? startPod(cluster, set, name));
  }
  await untilReady(pods);
  return pods;
}

/** Runs `holdfast` as a client of the service `holdfast`, and returns its output. Throws if it fails. */
export async function holdfast(cluster: ProcessCluster, ...args: readonly string[]): Promise<string> {
  const client = { HOLDFAST_ENDPOINTS: `holdfast:${grpc}`, HOLDFAST_INSECURE: 'true' };
  const { code, out, stderr } = await run(args, { ...client, ...networkOf(cluster, '127.0.0.1') });
  if (code !== 0) throw new Error(`holdfast ${args.join(' ')} ended with ${code}: ${stderr}`);
  return out;
}

const podsOf = ({ running }: ProcessCluster): readonly Pod[] =>
  [...running.values()].filter((each) => each instanceof Pod);

/** The variables of the image and the container. */
function variablesOf(workload: Yaml, name: string, host: string, volume: string): NodeJS.ProcessEnv {
  const container = containerOf(workload);
  const fields = new Map([
    ['metadata.name', name],
    ['metadata.namespace', namespace],
    ['status.podIP', host],
  ]);
  // In a pod, the health port needs no setting, because it is that of the listener + 1000.
  const variables: Record<string, string> = { ...imageVariables(), HOLDFAST_HEALTH_LISTEN: '0.0.0.0:8400' };
  for (const variable of listAt(container, 'env')) {
    const field = at(variable, 'valueFrom.fieldRef.fieldPath');
    const given = field === undefined ? textAt(variable, 'value') : fields.get(String(field));
    if (given === undefined) throw new Error(`no value for the field ${JSON.stringify(field)}`);
    const value = given.replaceAll(/\$\((\w+)\)/g, (reference, other: string) => variables[other] ?? reference);
    variables[textAt(variable, 'name')] = value;
  }
  const moved = (value: string): string =>
    value.replaceAll(/(?<=^|:)\d{4}\b/g, (port) => String(ports[port] ?? port)).replace(/^\/data/, volume);
  return Object.fromEntries(Object.entries(variables).map(([key, value]) => [key, moved(value)]));
}

function networkOf(cluster: ProcessCluster, host: string): NodeJS.ProcessEnv {
  return { NODE_OPTIONS: `--import ${podNetwork}`, TEST_POD_ADDRESS: host, TEST_POD_NAMES: namesFileOf(cluster) };
}

const namesFileOf = ({ folder }: ProcessCluster): string => join(folder, 'names.json');

function publishNames(cluster: ProcessCluster, manifest: Manifest): void {
  const names = manifest.all('Service').flatMap((service) => namesOf(service, podsOf(cluster)));
  const withDomains = names.flatMap(([name, hosts]) => [
    [name, hosts],
    [`${name}.${namespace}.svc`, hosts],
  ]);
  writeFileSync(`${namesFileOf(cluster)}.new`, JSON.stringify(Object.fromEntries(withDomains)));
  renameSync(`${namesFileOf(cluster)}.new`, namesFileOf(cluster));
}

const containerOf = (workload: Yaml): Yaml | undefined => at(workload, 'spec.template.spec.containers.0');

/** The arguments of `node`. A container without a command runs the entry point of our image. */
function argumentsOf(container: Yaml | undefined): readonly string[] {
  const [program, ...words] = listAt(container, 'command');
  if (program !== undefined && program !== 'node') throw new Error(`cannot run ${JSON.stringify(program)}`);
  return [...(program === undefined ? [cli] : words), ...listAt(container, 'args')].map(String);
}

/** A service names its pods together. A headless one also names each pod of its StatefulSet, here only if unready too. */
function namesOf(service: Yaml, pods: readonly Pod[]): readonly (readonly [name: string, hosts: readonly string[]])[] {
  const name = textAt(service, 'metadata.name');
  const app = textAt(service, 'spec.selector.app');
  const selected = pods.filter(({ workload }) => at(workload, 'spec.template.metadata.labels.app') === app);
  const namesPods = at(service, 'spec.clusterIP') === 'None' && at(service, 'spec.publishNotReadyAddresses') === 'true';
  const named = selected.filter(({ workload }) => namesPods && at(workload, 'spec.serviceName') === name);
  return [
    [name, selected.map(({ host }) => host)],
    ...named.map((pod) => [`${pod.name}.${name}`, [pod.host]] as const),
  ];
}

/** `ENV` of the last stage of the Dockerfile. */
function imageVariables(): Record<string, string> {
  const dockerfile =
    readFileSync(join(repository, 'Dockerfile'), 'utf8')
      .split(/^FROM /m)
      .at(-1) ?? '';
  const pairs = [...dockerfile.matchAll(/^ENV (.*)$/gm)].flatMap(([, line = '']) => line.split(' '));
  return Object.fromEntries(pairs.map((pair) => pair.split('=', 2)));
}
