import { growTopic, spreadTopic } from '../../../src/gateway/operations/placements.ts';
import { createTopic } from '../../../src/gateway/operations/topics.ts';
import type { TopicConfig } from '../../../src/model/topics.ts';
import type { Reply } from '../../../src/store/api.ts';
import type { SimOptions } from '../plan.ts';
import type { SimCluster } from './cluster.ts';
import { SimConsumer } from './consumer.ts';
import type { ClientCalls } from './gateway.ts';
import type { SimHistory } from './history.ts';
import { SimProducer } from './producer.ts';
import type { SimNode } from './node.ts';
import { call, type RpcDeps, type SimServer } from './rpc.ts';
import { traitsIn } from './stamps.ts';
import { LeaderGuess } from './target.ts';
import { topicOf, type SimTopic } from './topic.ts';

const createMs = 500;
const changeMs = 5000;
const invisibleMs = 2000;
const pollMs = 200;

/**
 * Returns a view of the node without its gateway. A gateway would choose a new topic's broker group, but each group needs its own
 * topic.
 */
function pastGateway(node: SimNode): SimServer {
  return {
    id: node.id,
    get up() {
      return node.up;
    },
    get session() {
      return node.session;
    },
    get leaderHint() {
      return node.leaderHint;
    },
    gateway: undefined,
    run: (task) => node.run(task),
  };
}

/** Producers and consumers of a topic, and the client that creates it. */
export class SimClients {
  readonly producers: SimProducer[] = [];
  readonly consumers: SimConsumer[] = [];
  topicMade = false;
  /** Brokers that the clients no longer call. */
  removed: readonly string[] = [];
  readonly #cluster: SimCluster;
  readonly #options: SimOptions;
  readonly #deps: RpcDeps & { history: SimHistory };
  readonly #topic: SimTopic;

  /** @param cluster provides the random source and, in runs without gateways, the brokers that the clients use */
  constructor(
    cluster: SimCluster,
    history: SimHistory,
    options: SimOptions,
    topic: SimTopic = topicOf(cluster.group),
  ) {
    this.#cluster = cluster;
    this.#options = options;
    const { loop, network, choices } = cluster;
    this.#deps = { loop, network, choices, history, server: (id) => cluster.world.server(id) };
    this.#topic = topic;
  }

  /** The clients' network names. */
  get names(): string[] {
    const { producers, consumers } = this.#options;
    const named = (kind: string, count: number): string[] =>
      Array.from({ length: count }, (_, i) => `${kind}${i}${this.#topic.suffix}`);
    return [...named('producer', producers), ...named('consumer', consumers)];
  }

  createTopic(): void {
    const { loop, choices, nodes, world } = this.#cluster;
    const { name, type, suffix, placement } = this.#topic;
    const admin = `admin${suffix}`;
    const guess = new LeaderGuess(() => nodes.map(({ id }) => id), choices.stream(admin));
    const isChosen = world.nameServer === undefined || placement !== undefined;
    const server = (id: string): SimServer =>
      isChosen ? world.server(id) : pastGateway(this.#cluster.node(id));
    const { queues } = this.#options;
    const settings = { name, type, queues, permission: 'READ_WRITE' } as const;
    const config = placement === undefined ? settings : { ...settings, placement };
    const attempt = (): void => {
      call(
        { ...this.#deps, server },
        {
          client: admin,
          to: guess.get(),
          timeoutMs: createMs,
          request: (leader, reply) => leader.run(createTopic, config, reply),
        },
        (end) => {
          this.topicMade = end.kind === 'response' && end.outcome.kind === 'done';
          if (this.topicMade) return;
          guess.onHint(end.kind === 'response' ? end.hint : undefined);
          loop.schedule(20_000, undefined, attempt);
        },
      );
    };
    attempt();
  }

  /** Routes all the topic's new messages to the given broker groups. */
  spreadTopic(candidates: readonly string[]): void {
    const order = { topic: this.#topic.name, candidates, count: candidates.length, goal: [], dryRun: false };
    this.#change('slices moved', (leader, reply) => leader.run(spreadTopic, order, reply));
  }

  /** Adds queues to a FIFO topic. */
  growTopic(queues: number): void {
    this.#deps.history.write({ p: `admin${this.#topic.suffix}`, ph: 'info', f: 'grow' });
    const order = { name: this.#topic.name, queues };
    this.#change('queues added', (leader, reply) => leader.run(growTopic, order, reply));
  }

  /** Sends an admin request once, without retries. */
  #change(effect: string, request: (leader: ClientCalls, reply: Reply<TopicConfig>) => void): void {
    const client = `admin${this.#topic.suffix}`;
    const to = this.#cluster.nodes[0]?.id ?? '';
    call(this.#deps, { client, to, timeoutMs: changeMs, request }, (end) => {
      if (end.kind === 'response' && end.outcome.kind === 'done') this.#cluster.effect(effect);
    });
  }

  /** Starts the consumers and the first producer. After a group's first receive, retention keeps its unconsumed messages. */
  startGroups(): void {
    for (const name of this.names) if (!this.#waits(name)) this.#start(name);
  }

  startLoad(): void {
    for (const name of this.names) if (this.#waits(name)) this.#start(name);
  }

  /** Returns whether the client starts with the load, as all producers except the first do. */
  #waits(name: string): boolean {
    return name.startsWith('producer') && name !== this.names[0];
  }

  #start(name: string): void {
    const { forgottenAcks, bodyBytes, pauseMs, batchMax, electionTimeoutMs, forwarding } = this.#options;
    const random = this.#cluster.choices.stream(name);
    const common = { topic: this.#topic.name, servers: this.#servers, name };
    if (name.startsWith('producer')) {
      const { type } = this.#topic;
      const nextTraits = traitsIn(this.#topic, bodyBytes);
      // A gateway retries sends itself, and its response must be correct even for clients that do not retry.
      const noRetryShare = forwarding ? 0.5 : 0;
      const times = { pauseMs, attemptMs: electionTimeoutMs, sendMs: 6 * electionTimeoutMs, noRetryShare };
      this.producers.push(
        new SimProducer(
          this.#deps,
          {
            ...common,
            ...times,
            type,
            isMultiGroup: this.#topic.placement !== undefined,
            nextTraits,
            bodyBytes,
            batchMax,
          },
          random,
        ),
      );
      return;
    }
    const group = `group${this.consumers.length % 2}`;
    const plan = { ...common, group, batchSize: 16, invisibleMs, pollMs, forgets: forgottenAcks };
    this.consumers.push(new SimConsumer(this.#deps, plan, random));
  }

  /** Returns the brokers that clients may call. With gateways, that includes other groups' brokers. */
  readonly #servers = (): readonly string[] => {
    const { world, nodes } = this.#cluster;
    const ids = this.#options.forwarding ? [...world.servers.keys()] : nodes.map(({ id }) => id);
    return ids.filter((id) => !this.removed.includes(id));
  };
}
