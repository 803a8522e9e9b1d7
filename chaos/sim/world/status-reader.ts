import { describeGroup } from '../../../src/gateway/operations/consumer-groups.ts';
import { describeTopic } from '../../../src/gateway/operations/topics.ts';
import { assert } from '../../../src/errors/flotilla-error.ts';
import type { Outcome } from '../../../src/errors/outcome.ts';
import type { Reply } from '../../../src/store/api.ts';
import { HistoryProcess, type OperationFields } from '../../history/recorder.ts';
import type { EventFunction } from '../../history/events.ts';
import type { Stream } from '../choices.ts';
import type { SimTopic } from './topic.ts';
import type { ClientCalls } from './gateway.ts';
import type { SimCluster } from './cluster.ts';
import type { SimHistory } from './history.ts';
import { repeat } from './repeat.ts';
import { call, type RpcDeps } from './rpc.ts';
import type { GroupStatus } from '../../../src/model/groups.ts';
import type { TopicStatus } from '../../../src/model/topics.ts';

const pauseMs = 40;
const timeoutMs = 1000;
const client = 'status reader';

interface ReadTopic extends Pick<SimTopic, 'name' | 'suffix'> {
  readonly queueIds: readonly number[];
}

/**
 * Reads queue bounds and group offsets from random brokers, including deposed leaders, as `flotilla topic describe` does (C13,
 * C15, C16).
 */
export class SimStatusReader {
  readonly #cluster: SimCluster;
  readonly #history: SimHistory;
  readonly #deps: RpcDeps;
  readonly #random: Stream;
  readonly #topic: ReadTopic;

  constructor(cluster: SimCluster, history: SimHistory, topic: ReadTopic) {
    const { loop, network, choices } = cluster;
    this.#cluster = cluster;
    this.#history = history;
    this.#topic = topic;
    this.#deps = { loop, network, choices, server: (id) => cluster.node(id) };
    this.#random = cluster.choices.stream(`${client}${topic.suffix}`);
  }

  /** @returns a function that stops the reader */
  start(): () => void {
    return repeat({ loop: this.#deps.loop, random: this.#random, pauseMs }, () => this.#read());
  }

  #read(): void {
    const group = `group${this.#random.below(2)}`;
    if (this.#random.chance(0.5) || !this.#history.deliveries.hasGroup(group)) {
      const processes = this.#begin('bounds', {});
      this.#send<TopicStatus>(
        processes,
        (leader, reply) => leader.run(describeTopic, this.#topic.name, reply),
        (status) => {
          for (const { queueId, minOffset, maxOffset } of status.queues)
            processes.get(queueId)?.ok({ floor: minOffset, end: maxOffset });
        },
      );
    } else {
      const processes = this.#begin('progress', { g: group });
      this.#send<GroupStatus>(
        processes,
        (leader, reply) => leader.run(describeGroup, group, reply),
        (status) => {
          // The consumer groups of all topics have the same names.
          for (const { topic, queueId, committedOffset } of status.queues)
            if (topic === this.#topic.name) processes.get(queueId)?.ok({ next: committedOffset });
        },
      );
    }
  }

  /** Begins one history operation per queue id, because one response covers all queues. */
  #begin(f: EventFunction, fields: OperationFields): ReadonlyMap<number, HistoryProcess> {
    return new Map(
      this.#topic.queueIds.map((k) => {
        const process = new HistoryProcess(this.#history, 'r');
        process.begin(f, { ...fields, k });
        return [k, process];
      }),
    );
  }

  #send<T>(
    processes: ReadonlyMap<number, HistoryProcess>,
    request: (leader: ClientCalls, reply: Reply<T>) => void,
    shown: (status: T) => void,
  ): void {
    const to = this.#random.pick(this.#cluster.nodes).id;
    call<T>(this.#deps, { client, to, timeoutMs, request }, (result) => {
      if (result.kind === 'timeout') this.#cluster.effect('read timed out');
      else this.#cluster.guard(() => this.#judge(result.outcome, shown));
      for (const process of processes.values()) if (process.busy) process.fail('not in the response');
    });
  }

  /** The topic and groups exist before the first read, so a "not found" response is a violation. */
  #judge<T>(outcome: Outcome<T>, shown: (status: T) => void): void {
    if (outcome.kind === 'done') {
      this.#cluster.effect('read succeeded');
      return shown(outcome.value);
    }
    this.#cluster.effect('read refused');
    const missing =
      outcome.kind === 'refused' && ['TOPIC_NOT_FOUND', 'GROUP_NOT_FOUND'].includes(outcome.code);
    assert(!missing, 'a read did not find an existing topic or consumer group (R42)');
  }
}
