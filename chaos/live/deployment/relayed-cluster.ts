import { LocalCluster } from '../../../src/local-cluster/local-cluster.ts';
import type { LocalClusterOptions } from '../../../src/local-cluster/options.ts';
import { LocalProcess, type ProcessSpec } from '../../../src/local-cluster/process.ts';
import { clients } from '../../host/layout.ts';
import { withHostNames } from '../../host/slow/slowdowns.ts';
import type { TcpRelays } from '../../host/tcp/relays.ts';

const sourceAddress = new URL('../../host/tcp/source-address.js', import.meta.url);

interface Relaying {
  readonly relays: TcpRelays | undefined;
  /** A module that each broker behind the relays imports before it starts. */
  readonly preload?: URL | undefined;
  /** Whether the brokers know each other by the names of the simulated DNS. @default false */
  readonly hostNames?: boolean | undefined;
}

/** Starts a cluster. If there are relays, they take over its addresses, except for the admin ports. */
export async function startCluster(
  { relays, preload, hostNames = false }: Relaying,
  options: LocalClusterOptions,
): Promise<LocalCluster> {
  const listening = new Map<number, Promise<void>>();
  return LocalCluster.start(options, (planned) => {
    const spec = hostNames ? { ...planned, args: withHostNames(planned.args) } : planned;
    if (relays === undefined) return new LocalProcess(spec);
    const isBroker = spec.args[0] === 'broker';
    const node = isBroker ? spec.name : clients;
    const host = relays.hostOf(node);
    const { args, ports } = moveListeners(spec.args, host);
    const modules = [`${sourceAddress.href}?host=${host}`, ...(preload === undefined ? [] : [preload.href])];
    const given = spec.env['NODE_OPTIONS'] ?? process.env['NODE_OPTIONS'] ?? '';
    const flags = [given, ...modules.map((url) => `--import=${url}`)];
    const env = { ...spec.env, ...(isBroker && { NODE_OPTIONS: flags.join(' ') }) };
    return new RelayedProcess({ ...spec, args, env }, async () => {
      for (const port of ports) if (!listening.has(port)) listening.set(port, relays.expose({ node, port }));
      await Promise.all(listening.values());
    });
  });
}

function moveListeners(
  original: readonly string[],
  host: string,
): { readonly args: readonly string[]; readonly ports: readonly number[] } {
  const ports: number[] = [];
  const args = original.map((arg, at) => {
    const isListener = /^--(peer-)?listen$/u.test(original[at - 1] ?? '') || /^\w+\.listen=/u.test(arg);
    if (!isListener) return arg;
    ports.push(Number(arg.split(':').at(-1)));
    return arg.replace('127.0.0.1', host);
  });
  return { args, ports };
}

/** Opens its relays when it starts, because the cluster holds the ports until then. */
class RelayedProcess extends LocalProcess {
  readonly #expose: () => Promise<void>;

  constructor(spec: ProcessSpec, expose: () => Promise<void>) {
    super(spec);
    this.#expose = expose;
  }

  override start(program?: string): void {
    super.start(program);
    // `notReady` throws the error.
    this.#expose().catch(() => undefined);
  }

  override async notReady(): Promise<string> {
    await this.#expose();
    return super.notReady();
  }
}
