import { placed, settled, spread, type Placement } from '../../src/model/placement.ts';
import type { TopicConfig } from '../../src/model/topics.ts';
import type { Outcome } from '../../src/errors/outcome.ts';
import type { Delivery, SendResult } from '../../src/store/api.ts';
import type { QueueEnd } from '../../src/store/codecs/queue-ends.ts';
import type { BarrierResponse, UnfinishedGroups } from '../../src/store/leader/receive/passed-barriers.ts';
import { messageGroupHash } from '../../src/model/message/record-fields.ts';
import { bodyOf, message, plain, receiveRequest, sendGroup, World } from './support.ts';

const names = ['g0', 'g1', 'g2'] as const;
const { name } = plain;
export const group = 'workers';

/** Returns a message group that maps to the given queue, for the given queue count. */
export function inQueue(queue: number, queues = 2): string {
  const found = 'abcdefghijklmnopqrstuvwxyz'.split('').find((messageGroup) => {
    const hash = messageGroupHash(message({ id: 'x', type: 2, messageGroup }), 0) ?? 0;
    return hash % queues === queue;
  });
  if (found === undefined) throw new Error(`no message group for queue ${queue}`);
  return found;
}

/** Broker groups with a FIFO topic that starts in g0. The test relays the requests between their leaders. */
export class FifoGroups implements AsyncDisposable {
  readonly #worlds = new Map<string, World>();
  queues: number;
  placement: Placement;

  private constructor(queues: number) {
    this.queues = queues;
    this.placement = placed(['g0'], 1, queues);
  }

  static async open(queues = 1): Promise<FifoGroups> {
    const groups = new FifoGroups(queues);
    for (const groupName of names) groups.#worlds.set(groupName, await World.open({ groupName }));
    const { leader } = groups.at('g0');
    await groups.at('g0').value((reply) => leader.topics.create(groups.#config(groups.placement), reply));
    return groups;
  }

  #config(placement: Placement): TopicConfig {
    return { ...plain, type: 'FIFO', queues: this.queues, placement };
  }

  at(groupName: string): World {
    const world = this.#worlds.get(groupName);
    if (world === undefined) throw new Error(`no broker group ${groupName}`);
    return world;
  }

  /** Shares the queues among these broker groups, and lets them take what they get. */
  async share(...wanted: readonly string[]): Promise<void> {
    await this.announce(wanted);
    await this.finish();
  }

  /** The home adds queues to the topic, and the other groups are notified. */
  async grow(queues: number, homeName = 'g0'): Promise<Outcome<TopicConfig>> {
    const home = this.at(homeName);
    const outcome = await home.request<TopicConfig>((reply) =>
      home.leader.placements.grow({ name, queues }, reply),
    );
    if (outcome.kind !== 'done' || outcome.value.placement === undefined) return outcome;
    this.queues = queues;
    this.placement = outcome.value.placement;
    for (const groupName of this.placement.groups)
      if (groupName !== homeName) await this.#place(this.at(groupName), this.placement);
    return outcome;
  }

  /** Lets the broker groups take the queues that they get, and ends the move. */
  async finish(): Promise<void> {
    for (const [groupName, world] of this.#worlds) {
      for (const query of world.leader.barriers.arriving(name)) {
        const former = this.at(query.brokerGroup);
        const ends = await former.value<readonly (readonly QueueEnd[])[]>((reply) =>
          former.leader.barriers.ends(query, reply),
        );
        await world.value((reply) => world.leader.barriers.take(query, ends, reply));
      }
      if (this.placement.groups.includes(groupName)) await this.#place(world, settled(this.placement));
    }
    this.placement = settled(this.placement);
  }

  async announce(wanted: readonly string[]): Promise<void> {
    const { version } = this.placement;
    this.placement = spread(this.placement, wanted, version + 1, this.queues);
    for (const groupName of this.placement.groups) await this.#place(this.at(groupName), this.placement);
  }

  async #place(world: World, placement: Placement): Promise<void> {
    const topic = { config: this.#config(placement), consumers: [group] };
    await world.request((reply) => world.leader.placements.take(topic, reply));
  }

  async send(groupName: string, id: string, messageGroup = 'a'): Promise<string> {
    const world = this.at(groupName);
    const request = { ...sendGroup({ id, type: 2, messageGroup }), placement: this.placement.version };
    const outcome = await world.request<SendResult>((reply) => world.leader.sends.send(request, reply));
    return outcome.kind === 'done' ? 'done' : outcome.kind === 'refused' ? outcome.code : 'unknown';
  }

  /** Messages that the consumer group gets, acknowledged at once. */
  async receive(groupName: string): Promise<readonly string[]> {
    const early = await this.#receive(groupName);
    if (early.length > 0) return early;
    await this.#pollBarriers(groupName);
    return this.#receive(groupName);
  }

  async #receive(groupName: string): Promise<readonly string[]> {
    const world = this.at(groupName);
    const deliveries = await world.value<readonly Delivery[]>((reply) =>
      world.leader.receives.receive(receiveRequest({ group }), reply),
    );
    const entries = deliveries.map(({ handle }) => ({ handle, messageId: '' }));
    await world.request((reply) => world.leader.acks.ack({ group, topic: name, entries }, reply));
    return deliveries.map(({ record }) => bodyOf(record));
  }

  async #pollBarriers(groupName: string): Promise<void> {
    const { leader } = this.at(groupName);
    for (const query of leader.barriers.queries(name, group)) {
      const former = this.at(query.brokerGroup);
      const responses = await former.value<readonly BarrierResponse[]>((reply) =>
        former.leader.barriers.passed(query, reply),
      );
      const unfinished = await former.value<UnfinishedGroups>((reply) =>
        former.leader.barriers.unfinished(query, reply),
      );
      leader.barriers.recordResponses(query, responses, unfinished);
    }
    await this.at(groupName).settle();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const world of this.#worlds.values()) await world[Symbol.asyncDispose]();
  }
}
