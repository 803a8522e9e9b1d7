import { join } from 'node:path';
import type { Client } from '@grpc/grpc-js';
import { resource } from '../../chaos/client/messages.ts';
import { waitFor } from '../../chaos/host/wait.ts';
import { Registrar } from '../../src/broker/registration/registrar.ts';
import { HeldPorts } from '../../src/local-cluster/ports.ts';
import { LocalProcess } from '../../src/local-cluster/process.ts';
import { ResourceStack } from '../../src/lifecycle/resource-stack.ts';
import { placed, spread } from '../../src/model/placement.ts';
import type { TopicConfig } from '../../src/model/topics.ts';
import { Writer } from '../../src/bytes/bytes.ts';
import { openClient } from '../../src/net/channel.ts';
import { dataFormats } from '../../src/model/data-formats.ts';
import { plainDialer } from '../../src/net/dialer.ts';
import { watchMethod } from '../../src/proto/namesrv.ts';
import { queueCount } from './rig.ts';

export interface FleetSize {
  readonly topics: number;
  readonly groups: number;
}

const clusterName = 'crowd';
const brokersPerGroup = 3;
const startMs = 180_000;
const stopMs = 20_000;
const routeMethod = '/apache.rocketmq.v2.MessagingService/QueryRoute';
const asBytes = (bytes: Buffer): Buffer => bytes;
const lengthOf = (bytes: Buffer): number => bytes.length;

/**
 * A NameServer in its own process, plus stub brokers in this process that only register and watch. Each broker group has three
 * brokers, and every topic is spread over all groups.
 */
export class FakeFleet implements AsyncDisposable {
  readonly pid: number;
  readonly #address: string;
  readonly #resources: ResourceStack;
  readonly #routeClient: Client;
  readonly #topics: Map<string, TopicConfig>;
  #topicsVersion = 1;

  private constructor(
    { topics, groups }: FleetSize,
    nameServer: { readonly pid: number; readonly address: string; readonly resources: ResourceStack },
  ) {
    this.pid = nameServer.pid;
    this.#address = nameServer.address;
    this.#resources = nameServer.resources;
    this.#routeClient = this.#connect();
    const configs = Array.from({ length: topics }, (_, topic) =>
      sharedTopic(`topic-${topic}`, namesOf(groups)),
    );
    this.#topics = new Map(configs.map((config) => [config.name, config]));
  }

  /** @param folder the directory for the NameServer's log file */
  static async start(size: FleetSize, folder: string): Promise<FakeFleet> {
    await using opening = new ResourceStack();
    const held = opening.use(new HeldPorts());
    const ports = [await held.hold(), await held.hold()];
    const [address = '', adminAddress = ''] = ports.map((port) => `127.0.0.1:${port}`);
    const listen = ['--listen', address, '--admin-listen', adminAddress];
    const nameServer = new LocalProcess({
      name: 'namesrv',
      args: ['namesrv', 'start', '--cluster', clusterName, ...listen, '--log-level', 'warn'],
      env: {},
      logFile: join(folder, `crowd-${size.groups}.log`),
      adminAddress,
    });
    await held.release(ports);
    nameServer.start();
    opening.defer(() => nameServer.signal('SIGTERM', stopMs));
    const isReady = async (): Promise<boolean> => (await nameServer.notReady()) === '';
    await waitFor('the NameServer', isReady, { timeoutMs: startMs });
    // The stub brokers advertise a reserved port, so that no unrelated process responds at their address.
    const nowhere = `127.0.0.1:${await held.hold()}`;
    const { pid = 0 } = nameServer;
    const fleet = new FakeFleet(size, { pid, address, resources: opening.move() });
    try {
      for (let watcher = 0; watcher < brokersPerGroup * size.groups; watcher++) await fleet.watch();
      await fleet.#register(size, nowhere);
    } catch (error) {
      await fleet[Symbol.asyncDispose]();
      throw error;
    }
    return fleet;
  }

  /** Starts watching the cluster, as a broker does. @returns the size of the full view in bytes */
  watch(): Promise<number> {
    const client = this.#connect();
    const { path, requestSerialize } = watchMethod;
    const call = client.makeServerStreamRequest(path, requestSerialize, lengthOf, {
      cluster: clusterName,
      short: true,
    });
    return new Promise((resolve, reject) => {
      call.on('data', resolve).on('error', reject);
    });
  }

  /** Requests a route, as a client does. @returns the size of the response in bytes */
  route(topic: number): Promise<number> {
    const request = new Writer()
      .varint(0x0a)
      .bytes(resource(`topic-${topic}`))
      .finish();
    const headers = plainDialer.metadata();
    headers.set('x-mq-client-id', 'crowd');
    return new Promise((resolve, reject) => {
      this.#routeClient.makeUnaryRequest(
        routeMethod,
        asBytes,
        lengthOf,
        request,
        headers,
        (error, bytes = 0) => {
          if (error === null) resolve(bytes);
          else reject(error);
        },
      );
    });
  }

  /** Moves one broker group's slices of a topic to the other groups. Every broker then reports the change. */
  change(topic: number): void {
    const config = this.#topics.get(`topic-${topic}`);
    if (config?.placement === undefined) throw new RangeError(`no topic ${topic}`);
    const { version, groups } = config.placement;
    this.#topics.set(config.name, {
      ...config,
      placement: spread(config.placement, groups.slice(1), version + 1),
    });
    this.#topicsVersion += 1;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#resources[Symbol.asyncDispose]();
  }

  async #register({ groups }: FleetSize, nowhere: string): Promise<void> {
    const brokerGroups = namesOf(groups);
    for (const group of brokerGroups) {
      const leader = `${group}-0`;
      const registrars = Array.from({ length: brokersPerGroup }, (_, member) => {
        const broker = `${group}-${member}`;
        const role = broker === leader ? 'leader' : 'follower';
        const addresses = { clientAddress: nowhere, peerAddress: nowhere };
        const state = {
          member: true,
          term: 1,
          role,
          leader,
          format: dataFormats.spread,
          brokerGroups,
        } as const;
        return this.#resources.use(
          new Registrar({
            addresses: [this.#address],
            self: { cluster: clusterName, group, broker, ...addresses },
            state: () => ({
              ...state,
              topics: this.#topics,
              topicsVersion: this.#topicsVersion,
              drained: false,
              mode: 'open',
            }),
          }),
        );
      });
      const areRegistered = async (): Promise<boolean> =>
        registrars.every(({ registered }) => registered === 1);
      await waitFor(`the brokers of ${group}`, areRegistered, { timeoutMs: startMs });
    }
  }

  #connect(): Client {
    const client = openClient(this.#address, plainDialer.credentials);
    this.#resources.defer(() => client.close());
    return client;
  }
}

function namesOf(groups: number): readonly string[] {
  return Array.from({ length: groups }, (_, group) => `g${group}`);
}

function sharedTopic(name: string, groups: readonly string[]): TopicConfig {
  const placement = placed(groups, Date.now());
  return { name, type: 'NORMAL', queues: queueCount, permission: 'READ_WRITE', placement };
}
