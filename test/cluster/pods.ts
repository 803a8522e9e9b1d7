import type { ChildProcess } from 'node:child_process';
import type { ExecutionContext } from 'ava';
import { parseAllDocuments } from 'yaml';
import { z } from 'zod';
import type { ChaosHost } from '../../chaos/host/chaos-host.ts';
import { clients } from '../../chaos/host/layout.ts';
import { Containers, type Container } from './containers.ts';
import type { Volumes } from './volumes.ts';

const strings = z.record(z.string(), z.string());
const probe = z.object({ httpGet: z.object({ path: z.string(), port: z.string() }) }).optional();
const podName = z.object({ fieldRef: z.object({ fieldPath: z.literal('metadata.name') }) });
const containerSpec = z.object({
  args: z.array(z.string()),
  env: z.array(z.object({ name: z.string(), valueFrom: podName })).default([]),
  ports: z.array(z.object({ name: z.string(), containerPort: z.number() })).default([]),
  volumeMounts: z.array(
    z.object({ name: z.string(), mountPath: z.string(), readOnly: z.boolean().default(false) }),
  ),
  startupProbe: probe,
  livenessProbe: probe,
  readinessProbe: probe,
  securityContext: z.object({ readOnlyRootFilesystem: z.literal(true) }),
});
const items = z.array(z.object({ key: z.string(), path: z.string() }));
const volumeSpec = z.union([
  z.object({ name: z.string(), configMap: z.object({ name: z.string() }) }),
  z.object({
    name: z.string(),
    secret: z.object({ secretName: z.string(), defaultMode: z.number(), items: items.optional() }),
  }),
  z.object({ name: z.string(), persistentVolumeClaim: z.object({ claimName: z.string() }) }),
]);
const podSpec = z.object({
  securityContext: z.object({ runAsUser: z.literal(65_532), fsGroup: z.number() }),
  initContainers: z.array(containerSpec).default([]),
  containers: z.array(containerSpec),
  volumes: z.array(volumeSpec),
});
const template = z.object({ metadata: z.object({ labels: strings }), spec: podSpec });
const job = z.object({ template }).transform((spec) => spec.template.spec);
const cronJob = z.object({ jobTemplate: z.object({ spec: job }) }).transform((spec) => spec.jobTemplate.spec);
const statefulSet = z.object({
  replicas: z.number(),
  serviceName: z.string(),
  template,
  volumeClaimTemplates: z.array(z.object({ metadata: z.object({ name: z.string() }) })).default([]),
});
const service = z.object({ selector: strings });
const manifest = z.object({
  kind: z.string(),
  metadata: z.object({ name: z.string() }),
  spec: z.unknown().optional(),
  data: strings.default({}),
});

interface Pod {
  readonly name: string;
  readonly node: string;
  readonly spec: z.infer<typeof podSpec>;
}

interface ServerPod extends Pod {
  readonly serviceName: string;
  readonly labels: Readonly<Record<string, string>>;
}

interface Options {
  /** YAML documents for the namespace `flotilla`. */
  readonly manifests: string;
  readonly volumes: Volumes;
  /** Additional variables for all containers. */
  readonly env?: Readonly<Record<string, string>>;
  /** Maps external host names to the names of Services. */
  readonly externalHosts?: Readonly<Record<string, string>>;
}

/** Polls the URLs in its arguments until each one succeeds. */
const pollUrls = `
const deadline = Date.now() + 120_000;
for (const url of process.argv.slice(1))
  while (!(await fetch(url).then(({ ok }) => ok, () => false))) {
    if (Date.now() > deadline) throw new Error('the probe ' + url + ' did not succeed');
    await new Promise((resolve) => setTimeout(resolve, 200));
  }`;

/**
 * Runs the pods of Kubernetes manifests as processes. Each pod of a StatefulSet uses one of the host's nodes. A Service's name
 * resolves to the first pod that the Service selects.
 */
export class Pods {
  readonly containers: Containers;
  readonly #host: ChaosHost;
  readonly #options: Options;
  readonly #objects: readonly z.infer<typeof manifest>[];
  readonly #servers: readonly ServerPod[];

  constructor(t: ExecutionContext, host: ChaosHost, options: Options) {
    this.#host = host;
    this.#options = options;
    this.#objects = parseAllDocuments(options.manifests).map((document) => manifest.parse(document.toJS()));
    const nodes = [...host.layout.brokers];
    this.#servers = this.specs('StatefulSet', statefulSet).flatMap(([setName, set]) =>
      Array.from({ length: set.replicas }, (_, at) => {
        const name = `${setName}-${at}`;
        const claims = set.volumeClaimTemplates.map(({ metadata }) => ({
          name: metadata.name,
          persistentVolumeClaim: { claimName: `${metadata.name}-${name}` },
        }));
        const { spec, metadata } = set.template;
        const volumes = [...spec.volumes, ...claims];
        const node = nodes.shift() ?? `for ${name}`;
        return {
          name,
          node,
          spec: { ...spec, volumes },
          serviceName: set.serviceName,
          labels: metadata.labels,
        };
      }),
    );
    this.containers = new Containers(t, host, { hosts: this.#hostsFile() });
  }

  /** The names of the StatefulSets' pods. */
  get names(): readonly string[] {
    return this.#servers.map(({ name }) => name);
  }

  /** Returns the name and `spec` of each object of one kind. */
  specs<T>(kind: string, schema: z.ZodType<T>): readonly (readonly [name: string, spec: T])[] {
    return this.#objects
      .filter((object) => object.kind === kind)
      .map(({ metadata, spec }) => [metadata.name, schema.parse(spec)]);
  }

  /** Starts the StatefulSets' pods. */
  start(): readonly ChildProcess[] {
    return this.#servers.flatMap((pod) =>
      pod.spec.containers.map((spec) => this.containers.start(this.#container(pod, spec))),
    );
  }

  /** Waits until the pods pass their startup and liveness probes, and unless `ready` is false, their readiness probes. */
  async waitForProbes(names: readonly string[], { ready = true } = {}): Promise<void> {
    const urls = names.flatMap((name) => {
      const { node, spec } = this.#server(name);
      return spec.containers.flatMap(({ ports, startupProbe, livenessProbe, readinessProbe }) =>
        [startupProbe, livenessProbe, ...(ready ? [readinessProbe] : [])].map((one) => {
          const port = ports.find((candidate) => candidate.name === one?.httpGet.port)?.containerPort;
          return `http://${this.#host.layout.address(node)}:${port}${one?.httpGet.path}`;
        }),
      );
    });
    const command = [process.execPath, '--input-type=module', '--eval', pollUrls, ...urls];
    await this.containers.run({ node: clients, args: [], env: {} }, command);
  }

  /** Runs the CLI in a pod, like `kubectl exec`. */
  exec(name: string, args: readonly string[]): Promise<string> {
    const pod = this.#server(name);
    return this.containers.flotilla(
      this.#container(pod, { ...containerSpec.parse(pod.spec.containers[0]), args: [...args] }),
    );
  }

  /** Runs all objects of one kind to completion, and returns their containers' output. @throws if a container fails */
  async complete(kind: 'Pod' | 'Job' | 'CronJob'): Promise<readonly string[]> {
    const outputs: string[] = [];
    for (const [name, spec] of this.specs(kind, { Pod: podSpec, Job: job, CronJob: cronJob }[kind])) {
      const run = (container: z.infer<typeof containerSpec>): Promise<string> =>
        this.containers.flotilla(this.#container({ name, node: clients, spec }, container));
      for (const container of spec.initContainers) outputs.push(await run(container));
      outputs.push(...(await Promise.all(spec.containers.map(run))));
    }
    return outputs;
  }

  #server(name: string): ServerPod {
    return found(
      this.#servers.find((pod) => pod.name === name),
      `pod ${name}`,
    );
  }

  #hostsFile(): string {
    const line = ({ node }: Pod, name: string): string => `${this.#host.layout.address(node)} ${name}\n`;
    const externalHosts = Object.entries(this.#options.externalHosts ?? {});
    const services = this.specs('Service', service).flatMap(([name, { selector }]) => {
      const pods = this.#servers.filter(({ labels }) =>
        Object.entries(selector).every(([key, value]) => labels[key] === value),
      );
      const aliases = externalHosts.filter(([, target]) => target === name).map(([alias]) => alias);
      return [
        ...pods
          .filter((pod) => pod.serviceName === name)
          .map((pod) => line(pod, `${pod.name}.${name}.flotilla.svc`)),
        ...pods.slice(0, 1).map((pod) => line(pod, [`${name}.flotilla.svc`, name, ...aliases].join(' '))),
      ];
    });
    return services.join('');
  }

  #container(pod: Pod, { args, env, volumeMounts }: z.infer<typeof containerSpec>): Container {
    return {
      node: pod.node,
      args,
      env: { ...Object.fromEntries(env.map(({ name }) => [name, pod.name])), ...this.#options.env },
      mounts: volumeMounts.map(({ name, mountPath, readOnly }) => ({
        source: this.#directory(pod, name),
        path: mountPath,
        readOnly,
      })),
    };
  }

  #directory({ spec }: Pod, volumeName: string): string {
    const { volumes } = this.#options;
    const { fsGroup } = spec.securityContext;
    const volume = found(
      spec.volumes.find(({ name }) => name === volumeName),
      `volume ${volumeName}`,
    );
    if ('persistentVolumeClaim' in volume)
      return volumes.claim(volume.persistentVolumeClaim.claimName, fsGroup);
    if ('configMap' in volume) {
      const { name } = volume.configMap;
      const configMap = this.#objects.find(
        ({ kind, metadata }) => kind === 'ConfigMap' && metadata.name === name,
      );
      return volumes.project(found(configMap, `ConfigMap ${name}`).data, 0o644, fsGroup);
    }
    const { secret } = volume;
    const stored = found(volumes.secrets.get(secret.secretName), `Secret ${secret.secretName}`);
    const selected = secret.items ?? Object.keys(stored).map((key) => ({ key, path: key }));
    const files = selected.map(({ key, path }): [string, string] => [
      path,
      found(stored[key], `${key} in the Secret ${secret.secretName}`),
    ]);
    return volumes.project(Object.fromEntries(files), secret.defaultMode, fsGroup);
  }
}

function found<T>(value: T | undefined, description: string): T {
  if (value === undefined) throw new Error(`there is no ${description}`);
  return value;
}
