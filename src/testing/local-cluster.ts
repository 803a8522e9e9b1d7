import { LocalCluster as Processes } from '../local-cluster/local-cluster.ts';
import { connect, type NewTopic, type WithRates } from '../client/index.ts';
import { addressesOf } from '../net/optional-ports.ts';

export interface LocalClusterOptions {
  /** The number of brokers. Three tolerate one failure, and five tolerate two. @default 3 */
  readonly brokers?: 1 | 3 | 5 | undefined;
  /** Topics to create. A plain name creates a MIXED topic. @default none */
  readonly topics?: readonly (string | WithRates<NewTopic>)[] | undefined;
  /** Whether the brokers also serve MQTT, at `mqttAddresses`. @default false */
  readonly mqtt?: boolean | undefined;
  /** Whether the brokers also serve AMQP 1.0, at `amqpAddresses`. Its clients create topics on first use. @default false */
  readonly amqp?: boolean | undefined;
  /** Whether the brokers also serve STOMP, at `stompAddresses`. Its clients create topics on first use. @default false */
  readonly stomp?: boolean | undefined;
  /** Aborts the startup. */
  readonly signal?: AbortSignal | undefined;
}

/** A test cluster of local broker processes that write to real disks. The brokers exit if the process that started them dies. */
export interface LocalCluster extends AsyncDisposable {
  /** The client addresses to pass to `connect`. */
  readonly addresses: readonly string[];
  /** Each broker's MQTT address, as host:port. The list is empty without the option `mqtt`. */
  readonly mqttAddresses: readonly string[];
  /** Each broker's AMQP address, as host:port. The list is empty without the option `amqp`. */
  readonly amqpAddresses: readonly string[];
  /** Each broker's STOMP address, as host:port. The list is empty without the option `stomp`. */
  readonly stompAddresses: readonly string[];
  /** Kills the leader with SIGKILL, and returns its name. */
  killLeader(): Promise<string>;
  /** Restarts a killed broker. Resolves when the broker is ready. */
  restart(name: string): Promise<void>;
  /** Stops all brokers and deletes their data. */
  stop(): Promise<void>;
}

const segmentBytes = 16 << 20;

/** Starts a cluster on free ports, for tests. */
export async function startLocalCluster(options: LocalClusterOptions = {}): Promise<LocalCluster> {
  const { brokers = 3, topics = [], mqtt, amqp, stomp, signal } = options;
  const sets = ['createTopicsOnUse=true'];
  const processes = await Processes.start({ brokers, segmentBytes, mqtt, amqp, stomp, sets, signal });
  const addresses = processes.brokers.map(({ clientAddress }) => clientAddress);
  try {
    await createTopics(addresses, topics);
  } catch (error) {
    await processes.stop();
    throw error;
  }
  const stop = (): Promise<void> => processes.stop();
  return {
    addresses,
    mqttAddresses: addressesOf(processes.brokers, 'mqtt'),
    amqpAddresses: addressesOf(processes.brokers, 'amqp'),
    stompAddresses: addressesOf(processes.brokers, 'stomp'),
    stop,
    [Symbol.asyncDispose]: stop,
    async killLeader() {
      const leader = await processes.leader();
      await processes.kill(leader);
      return leader;
    },
    async restart(name) {
      processes.restart(name);
      await processes.waitReady({ name });
    },
  };
}

async function createTopics(
  addresses: readonly string[],
  topics: readonly (string | WithRates<NewTopic>)[],
): Promise<void> {
  if (topics.length === 0) return;
  await using flotilla = await connect({ addresses });
  for (const topic of topics)
    await flotilla.admin.createTopic(typeof topic === 'string' ? { name: topic } : topic);
}
