import { randomBytes } from 'node:crypto';
import type { GroupScope } from '../../chaos/host/process/control-group.ts';
import { LocalSecurity } from '../../chaos/live/deployment/local-security.ts';
import { AdminClient } from '../../src/client/admin/admin-client.ts';
import { importDevices } from '../../src/client/admin/devices.ts';
import { defaultIterations } from '../../src/gateway/access/password-hash.ts';
import type { ResourceStack } from '../../src/lifecycle/resource-stack.ts';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import type { LocalClusterOptions } from '../../src/local-cluster/options.ts';
import { mqttAddressOf } from '../mqtt/cluster.ts';
import { grpcProducer, sdkProducer } from './calling-clients.ts';
import { amqpChannel, mqttChannel, stompChannel } from './channels.ts';
import { ClassicProducer } from './classic-producer.ts';
import { attemptsMax, roundRobin, type Client, type Producer } from './client.ts';
import { Fleet, fleetDevices } from './fleet.ts';
import { WindowedClient, type Channel, type ChannelListener } from './windowed-client.ts';

const diskBytesPerSecond = 4 * 2 ** 20;
const connectionsPerBroker = 6;
const quietBody = randomBytes(1024);

/** A running cluster with its clients. */
export interface Scene {
  readonly cluster: LocalCluster;
  readonly client: Client;
  /** @default client */
  readonly warmUpClient?: Client;
  /** Sends to another topic over its own connections. */
  readonly quiet: Client;
}

type ClusterOptions = LocalClusterOptions & { readonly dataDir: string };

export interface Load {
  readonly title: string;
  /** The share of a core that each broker gets after the warm-up. Without it, the disks are limited instead. */
  readonly cpuPercent?: number;
  readonly cpuScope?: GroupScope;
  /** The length of the warm-up, as a multiple of `--seconds`. Until V8 has compiled the code, it uses much of a CPU limit. */
  readonly warmUp?: number;
  /** Lengthens the measurements by this factor, so that they count enough requests at a low rate. @default 1 */
  readonly stretch?: number;
  /** Whether a broker may close a connection whose calls it refuses. */
  readonly closesConnections?: boolean;
  /** The requests in flight with which a closed loop reaches the capacity. */
  readonly inFlight: number;
  start(options: ClusterOptions, resources: ResourceStack): Promise<Scene>;
}

export type Open = (producer: Producer) => Client | Promise<Client>;

export const classicProducer: Open = (producer) => new ClassicProducer(producer);

export function windowed(open: (producer: Producer, listener: ChannelListener) => Channel): Open {
  return (producer) => WindowedClient.connect((listener) => open(producer, listener));
}

async function openAll(open: Open, producers: readonly Producer[], stack: ResourceStack): Promise<Client> {
  const clients: Client[] = [];
  const all = stack.use(roundRobin(clients));
  for (const producer of producers) clients.push(await open(producer));
  return all;
}

/** A quiet producer makes one attempt, so that every refusal counts. */
function quietProducers({ brokers }: LocalCluster): Producer[] {
  return brokers.map((broker) => ({ broker, topic: 'quiet', body: quietBody, attempts: 1 }));
}

function sends(open: Open, bodyBytes: number): Load['start'] {
  return async (options, resources) => {
    const cluster = resources.use(await LocalCluster.start(options));
    for (const name of ['busy', 'quiet']) await cluster.createTopic({ name, queues: 8 });
    const body = randomBytes(bodyBytes);
    const producers = Array.from({ length: connectionsPerBroker }, () => cluster.brokers)
      .flat()
      .map((broker) => ({ broker, topic: 'busy', body, attempts: attemptsMax }));
    const client = await openAll(open, producers, resources);
    return { cluster, client, quiet: await openAll(open, quietProducers(cluster), resources) };
  };
}

function diskLimited(
  name: string,
  open: Open,
  ports: Pick<LocalClusterOptions, 'mqtt' | 'amqp' | 'stomp'> = {},
): Load {
  const preload = `--import=${new URL('limited-disk.js', import.meta.url).href}`;
  return {
    title: `${name} of 48 KiB, on disks that write ${diskBytesPerSecond / 2 ** 20} MiB/s`,
    inFlight: 24,
    start(options, resources) {
      const env = {
        ...options.env,
        NODE_OPTIONS: `${options.env?.['NODE_OPTIONS'] ?? ''} ${preload}`,
        FLOTILLA_TEST_DISK_BYTES_PER_SECOND: String(diskBytesPerSecond),
      };
      return sends(open, 48 * 1024)({ ...options, ...ports, env }, resources);
    },
  };
}

/**
 * The main thread is what limits a broker on a server with several cores. A limit on the whole process would mostly measure V8's
 * compiler and garbage collector, whose threads need as much CPU time as they do at the full rate.
 */
function cpuLimited(name: string, open: Open): Load {
  const cpuPercent = 15;
  return {
    title: `${name} of 1 KiB, with ${cpuPercent} % of a core for each main thread`,
    cpuPercent,
    cpuScope: 'main thread',
    warmUp: 4,
    inFlight: 512,
    start: sends(open, 1024),
  };
}

/** All devices connect to the leader. A handshake costs the client as much as the broker, so it could not overload all three. */
function connects(iterations: number, cpuPercent: number, cpuScope: GroupScope): Load {
  return {
    title: `MQTT connects with TLS and password hashes of ${iterations} iterations, with ${cpuPercent} % of a core for each ${cpuScope}`,
    cpuPercent,
    cpuScope,
    warmUp: 2.5,
    stretch: 2,
    inFlight: 32,
    async start(options, resources) {
      const security = resources.use(
        await LocalSecurity.start(options.dataDir, { hasTls: true, hasUsers: true }),
      );
      const { dialer, tls } = security.admin;
      const env = { ...options.env, ...security.serverEnv };
      const cluster = resources.use(await LocalCluster.start({ ...options, mqtt: true, env, dialer }));
      await security.createUser(cluster.brokers);
      await cluster.createTopic({ name: 'quiet', queues: 8 });
      const addresses = cluster.brokers.map(({ clientAddress }) => clientAddress);
      using admin = new AdminClient({ addresses, dialer, timeoutMs: 30_000 });
      await importDevices(admin, { user: security.user.accessKey, devices: fleetDevices(iterations) });
      const leader = await cluster.leader();
      const [address = ''] = cluster.brokers.filter(({ name }) => name === leader).map(mqttAddressOf);
      const open: Open = (producer) => sdkProducer(producer, { tls, credentials: security.user });
      const quiet = await openAll(open, quietProducers(cluster), resources);
      const fleet = (isWarmUp: boolean): Fleet => resources.use(new Fleet(address, tls?.ca, { isWarmUp }));
      return { cluster, quiet, client: fleet(false), warmUpClient: fleet(true) };
    },
  };
}

export const loads: Readonly<Record<string, Load>> = {
  sdk: diskLimited('SDK sends', sdkProducer),
  grpc: diskLimited('RocketMQ gRPC sends', grpcProducer),
  classic: diskLimited('classic sends', classicProducer),
  mqtt: diskLimited('MQTT publishes at QoS 1', windowed(mqttChannel), { mqtt: true }),
  amqp: diskLimited('AMQP sends', windowed(amqpChannel), { amqp: true }),
  stomp: diskLimited('STOMP sends', windowed(stompChannel), { stomp: true }),
  'classic-cpu': cpuLimited('classic sends', classicProducer),
  'grpc-cpu': { ...cpuLimited('RocketMQ gRPC sends', grpcProducer), closesConnections: true },
  connect: connects(defaultIterations, 15, 'main thread'),
  // Expensive hashes run in the thread pool.
  'connect-costly': connects(20_000, 20, 'process'),
};
