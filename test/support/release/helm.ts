/** Renders the Helm chart, and runs its pods as the kubelet would: with their arguments, variables, user and mounts. */
import { execFileSync } from 'node:child_process';
import { chownSync, mkdirSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';

import { Container, type Image, type RunOptions } from './image.js';

export const CHART = join(import.meta.dirname, '../../../deploy/helm/mts');
export const HELM = join(import.meta.dirname, '../../../node_modules/.cache/test-linters/bin/helm');
export const REQUIRED_VALUES = { image: { repository: 'registry.example.com/mts' }, existingSecret: 'root' };
export const ROOT_SECRET: Readonly<Record<string, string>> = { rootUser: 'operator', rootPassword: 'operator-secret' };

export interface Resource {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly spec: unknown;
}

interface Probe {
  readonly httpGet: { readonly path: string; readonly port: string; readonly scheme: string };
}

export interface PodContainer extends Record<'startupProbe' | 'readinessProbe' | 'livenessProbe', Probe> {
  readonly args: readonly string[];
  readonly lifecycle?: { readonly preStop: { readonly exec: { readonly command: readonly string[] } } };
  readonly env: readonly {
    readonly name: string;
    readonly value?: string;
    readonly valueFrom?: { readonly secretKeyRef: { readonly key: string } };
  }[];
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[];
  readonly securityContext: { readonly readOnlyRootFilesystem: boolean };
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[];
}

export interface StatefulSet extends Resource {
  readonly spec: {
    readonly replicas: number;
    readonly serviceName: string;
    readonly volumeClaimTemplates?: readonly Resource[];
    readonly template: {
      readonly spec: {
        readonly securityContext: { readonly runAsUser: number; readonly fsGroup: number };
        readonly terminationGracePeriodSeconds: number;
        readonly containers: readonly [PodContainer];
        readonly volumes: readonly object[];
      };
    };
  };
}

/** The resources of the release `store` in the namespace `data`. Throws with Helm's message. */
export function render(values: object): Resource[] {
  const text = execFileSync(HELM, ['template', 'store', CHART, '--namespace', 'data', '--values', '-'], {
    input: JSON.stringify({ ...REQUIRED_VALUES, ...values }),
    encoding: 'utf8',
    stdio: 'pipe',
  });
  return resourcesIn(text);
}

export const resourcesIn = (text: string): Resource[] =>
  parseAllDocuments(text).map((document) => document.toJS() as Resource);

export const statefulSetOf = (resources: readonly Resource[]): StatefulSet =>
  resources.find(({ kind }) => kind === 'StatefulSet') as StatefulSet;

/** Starts a pod on empty volumes. */
export function startPod(image: Image, { spec }: StatefulSet, options: RunOptions = {}): Container {
  const { containers, securityContext } = spec.template.spec;
  const [{ args, env, volumeMounts, securityContext: own }] = containers;
  const directory = mkdtempSync(join(image.directory, 'pod-'));
  const volumes = volumeMounts.map(({ name, mountPath }): [string, string] => {
    const path = join(directory, name);
    mkdirSync(path);
    chownSync(path, securityContext.runAsUser, securityContext.fsGroup);
    return [mountPath, path];
  });
  const variables = env.map(({ name, value, valueFrom }): [string, string] => [
    name,
    value?.replaceAll('$$', '$') ?? ROOT_SECRET[valueFrom?.secretKeyRef.key ?? ''] ?? '',
  ]);
  return new Container(image, {
    ...options,
    command: args,
    env: Object.fromEntries(variables),
    user: securityContext.runAsUser,
    isReadOnly: own.readOnlyRootFilesystem,
    volumes: { ...Object.fromEntries(volumes), ...options.volumes },
  });
}

/** True if the pod passes its startup, readiness and liveness probes. */
export async function passesProbes(pod: Container, { spec }: StatefulSet): Promise<boolean> {
  if (pod.output === '') return false;
  const [{ startupProbe, readinessProbe, livenessProbe, ports }] = spec.template.spec.containers;
  const requests = [startupProbe, readinessProbe, livenessProbe].map(({ httpGet: { scheme, port, path } }) => {
    const number = ports.find(({ name }) => name === port)?.containerPort;
    return `curl -fsk ${scheme.toLowerCase()}://127.0.0.1:${number}${path}`;
  });
  return (await pod.exec(requests.join(' && '))).code === 0;
}
