import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { HostError } from '../exec.ts';
import { perlScript } from '../perl.ts';
import type { HostNetwork } from './host-network.ts';
import type { Link } from './links.ts';

/** The impairments that the relay applies to a link. All are off by default. */
export interface LinkSettings {
  /** The delay for every packet, in ms. */
  readonly delay?: number;
  /** The maximum random addition to the delay, in ms. */
  readonly jitter?: number;
  /** If 1, packets may be reordered. */
  readonly reorder?: 0 | 1;
  /** If 1, all packets are held and then released in a burst when the settings change. */
  readonly hold?: 0 | 1;
  /** Packets dropped or duplicated, per 1,000. */
  readonly loss?: number;
  readonly copy?: number;
  /** Packets per 1,000 that get one flipped bit in the TCP payload and a corrected checksum. */
  readonly damage?: number;
}

export interface LinkCounts {
  readonly seen: number;
  readonly delivered: number;
  /** Packets delivered a second time. */
  readonly copied: number;
  readonly lost: number;
  readonly damaged: number;
  /** Packets delivered out of order. */
  readonly overtaken: number;
  readonly overflowed: number;
}

const device = 'relay0';
const responseMs = 5000;

/**
 * A user-space packet relay for link faults that the kernel cannot provide. Each link, with all its connections, can be routed
 * through the relay and back. However the relay process exits, its devices and their routes disappear with it.
 */
export class PacketRelay implements AsyncDisposable {
  readonly #network: HostNetwork;
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #lines: AsyncIterator<string>;
  #turn: Promise<unknown> = Promise.resolve();

  private constructor(network: HostNetwork, child: ChildProcessWithoutNullStreams) {
    this.#network = network;
    this.#child = child;
    this.#lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    child.stdin.on('error', () => undefined);
  }

  /** @param seed determines which packets are affected */
  static async start(network: HostNetwork, seed: number): Promise<PacketRelay> {
    const { layout } = network;
    const nodes = layout.nodes.map((node) => `${node}=${layout.namespaceFile(node)}=${layout.address(node)}`);
    const child = spawn('perl', [perlScript('packet-relay'), String(seed), ...nodes]);
    const relay = new PacketRelay(network, child);
    try {
      if ((await relay.#line()) !== 'ready') throw new HostError('the packet relay is not ready');
      for (const node of layout.nodes) await relay.#attach(node);
    } catch (error) {
      await relay[Symbol.asyncDispose]();
      throw error;
    }
    return relay;
  }

  /** Routes a link through the relay, or changes its settings. */
  async lead({ from, to }: Link, settings: LinkSettings): Promise<void> {
    const pairs = Object.entries(settings).map(([key, value]) => `${key}=${value}`);
    await this.#request(['set', from, to, ...pairs].join(' '));
    const { layout } = this.#network;
    await this.#network.ip(
      from,
      `route replace ${layout.address(to)}/32 dev ${device} src ${layout.address(from)}`,
    );
  }

  /** Restores a link's direct route. Packets that the relay still holds are delivered. */
  async release({ from, to }: Link): Promise<void> {
    await this.#network.ip(from, `route del ${this.#network.layout.address(to)}/32 dev ${device}`);
    await this.#request(`set ${from} ${to}`);
  }

  async counts({ from, to }: Link): Promise<LinkCounts> {
    const response = await this.#request(`count ${from} ${to}`);
    const count = (key: string): number => Number(new RegExp(`\\b${key}=(\\d+)`, 'u').exec(response)?.[1]);
    return {
      seen: count('seen'),
      delivered: count('delivered'),
      copied: count('copied'),
      lost: count('lost'),
      damaged: count('damaged'),
      overtaken: count('overtaken'),
      overflowed: count('overflowed'),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    const ended = once(this.#child, 'close');
    this.#child.stdin.end();
    const late = setTimeout(() => this.#child.kill('SIGKILL'), responseMs);
    await ended;
    clearTimeout(late);
  }

  async #attach(node: string): Promise<void> {
    await this.#network.ip(node, `link set ${device} up`);
    // Disable reverse path filtering, because a packet may arrive through the relay while its reply leaves through the bridge.
    const unfiltered = 'for f in /proc/sys/net/ipv4/conf/*/rp_filter; do echo 0 > $f; done';
    await this.#network.run(node, ['sh', '-c', unfiltered]);
  }

  /** Sends commands one at a time, because responses are matched by order. */
  async #request(command: string): Promise<string> {
    const response = this.#turn.then(async () => {
      this.#child.stdin.write(`${command}\n`);
      return this.#line();
    });
    this.#turn = response.catch(() => undefined);
    return response;
  }

  async #line(): Promise<string> {
    const signal = AbortSignal.timeout(responseMs);
    const late = once(signal, 'abort').then((): never => {
      throw new HostError(`the packet relay did not respond within ${responseMs} ms`);
    });
    late.catch(() => undefined);
    const next = await Promise.race([this.#lines.next(), late]);
    if (next.done === true) throw new HostError('the packet relay ended');
    return next.value;
  }
}
