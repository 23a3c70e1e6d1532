import { readFileSync } from 'node:fs';
import { dirname } from 'node:path/posix';
import { describe, expect, it } from 'vitest';
import { durationMs, unknownVariables } from '../../src/config/index.ts';
import { at, documentsIn, listAt, textAt, type Yaml } from './yaml.ts';

// `npm run test:docker` and `npm run test:kubernetes` run these examples. This keeps what those have shown.

const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
const secondsAt = (value: Yaml | undefined, path: string) => (durationMs(textAt(value, path)) ?? Number.NaN) / 1_000;

/** The default of `--grace`, and the last promise. */
const sidecarStopSeconds = 25;

describe('deploy/sidecar/compose.yaml', () => {
  const [file] = documentsIn(read('deploy/sidecar/compose.yaml'));
  const [sidecar, worker] = [at(file, 'services.sidecar'), at(file, 'services.worker')];

  it('shares the socket in a directory that the user of both images owns', () => {
    const socket = textAt(sidecar, 'environment.HOLDFAST_SOCKET');

    expect(at(worker, 'environment.HOLDFAST_SOCKET')).toBe(socket);
    for (const each of [sidecar, worker]) expect(textAt(each, 'volumes.0')).toContain(`socket:${dirname(socket)}`);
    expect(read('Dockerfile')).toContain(`-o node -g node ${dirname(socket)}\n`);
    expect(read('examples/python/Dockerfile')).toContain('USER 1000:1000');
    expect(unknownVariables(Object(at(sidecar, 'environment')))).toEqual([]);
  });

  it('runs the worker only while the sidecar does, and gives each the time to stop', () => {
    expect(at(worker, 'depends_on.sidecar.condition')).toBe('service_healthy');
    expect(secondsAt(worker, 'stop_grace_period')).toBeGreaterThan(Number(at(worker, 'environment.JOB_SECONDS')));
    expect(secondsAt(sidecar, 'stop_grace_period')).toBeGreaterThan(sidecarStopSeconds);
  });

  it('keeps the health check of the image, and leaves time and memory for it', () => {
    expect(sidecar).toMatchObject({ mem_limit: '256m' });
    expect(at(sidecar, 'healthcheck')).toEqual({ timeout: '10s' });
  });
});

describe('deploy/sidecar/pod.yaml', () => {
  const pod = at(documentsIn(read('deploy/sidecar/pod.yaml'))[0], 'spec.template.spec');
  const [sidecar, worker] = [at(pod, 'initContainers.0'), at(pod, 'containers.0')];
  const environmentOf = (container: Yaml | undefined) =>
    Object.fromEntries(listAt(container, 'env').map((each) => [textAt(each, 'name'), textAt(each, 'value')]));

  it('shares the socket between containers of one user', () => {
    const socket = environmentOf(sidecar)['HOLDFAST_SOCKET'] ?? '';

    expect(environmentOf(worker)['HOLDFAST_SOCKET']).toBe(socket);
    for (const each of [sidecar, worker]) {
      expect(at(each, 'volumeMounts.0')).toMatchObject({ name: at(pod, 'volumes.0.name'), mountPath: dirname(socket) });
      expect(at(each, 'securityContext.runAsUser') ?? at(pod, 'securityContext.runAsUser')).toBe('1000');
    }
    expect(unknownVariables(environmentOf(sidecar))).toEqual([]);
  });

  it('runs the worker only while the sidecar does, and gives both the time to stop', () => {
    const neededSeconds = Number(environmentOf(worker)['JOB_SECONDS']) + sidecarStopSeconds;

    expect(sidecar).toMatchObject({ restartPolicy: 'Always', args: expect.arrayContaining(['sidecar']) });
    expect(Number(at(pod, 'terminationGracePeriodSeconds'))).toBeGreaterThan(neededSeconds);
  });

  it.each(['startupProbe', 'readinessProbe', 'livenessProbe'])('leaves time and memory for the %s', (name) => {
    const command = listAt(sidecar, `${name}.exec.command`);

    expect(command.slice(0, 2)).toEqual(['holdfast', 'health']);
    expect(command.includes('--live')).toBe(name === 'livenessProbe');
    const startSeconds = Number(at(sidecar, `${name}.timeoutSeconds`)) - secondsAt(command.at(-1), '');
    expect(startSeconds).toBeGreaterThanOrEqual(5);
    expect(at(sidecar, 'resources.limits')).toEqual({ memory: '256Mi' });
  });
});
