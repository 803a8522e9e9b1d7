import { done, type Outcome } from '../../errors/outcome.ts';
import { passedBarriers, queueEnds, unfinishedGroups } from '../../gateway/operations/barriers.ts';
import { firstQueueOf, topicQueuesMax } from '../../model/placement.ts';
import type { QueueEnd } from '../../store/codecs/queue-ends.ts';
import { highestEnds } from '../../store/topics/ordering-barriers.ts';
import type { MovedQueues, Survivors } from '../../store/leader/placements/barriers.ts';
import type { Leader } from '../../store/leader/leader.ts';
import { callLimits, type ReconcilerContext } from './context.ts';

/**
 * The response to a query for end offsets. Each queried queue has a list of end offsets, because its older messages may be spread
 * over several former queues.
 */
type Ends = readonly (readonly QueueEnd[])[];

/**
 * The timeout for fetching end offsets from a queue's former broker group. Sends to the moved queue are blocked until the
 * response arrives. The timeout is long because giving up and retrying would only block them longer.
 */
const endsMs = 5000;
const passedMs = 1000;
/**
 * The pause between two polls of another broker group. The pause grows by a constant factor after each poll, so it stays a small
 * fraction of the total wait.
 */
const pauseMs = { min: 10, max: 1000, growth: 1.25 } as const;

/**
 * Preserves FIFO order for queues that moved to this broker group from another one. Each moved queue has an ordering barrier. The
 * barrier withholds the queue's new messages from a consumer group until that consumer group has consumed the older messages,
 * which stay on the former broker group.
 *
 * This class fetches each queue's end offset from the former broker group. It then polls that broker group until the waiting
 * consumer groups have reached the end offset. The pending work is derived from the log, so a new leader resumes it.
 */
export class BarrierPoller {
  readonly #context: ReconcilerContext;
  readonly #leader: Leader;
  readonly #inFlight = new Set<string>();

  constructor(context: ReconcilerContext) {
    this.#context = context;
    this.#leader = context.leader;
  }

  start(): void {
    this.#leader.barriers.wakeAll();
  }

  pollQueueEnds(topic: string): void {
    this.#poll(topic, () => this.#takeQueues(topic));
  }

  pollProgress(topic: string, group: string): void {
    this.#poll(`${topic} ${group}`, () => this.#openBarriers(topic, group));
  }

  /** Repeats `step` until it returns false. Does nothing if a polling loop with the same key (`what`) is already running. */
  #poll(what: string, step: () => Promise<boolean>): void {
    if (this.#inFlight.has(what)) return;
    this.#inFlight.add(what);
    let polls = 0;
    this.#context.tasks.loop({
      name: 'the poll of an ordering barrier',
      run: async () => {
        if (await step()) return Math.min(pauseMs.max, pauseMs.min * pauseMs.growth ** polls++);
        this.#inFlight.delete(what);
        return undefined;
      },
    });
  }

  /**
   * Fetches the end offsets that the topic's moved queues had on their former broker groups, and records the offsets in the log.
   * Returns false if there was nothing to fetch.
   */
  async #takeQueues(topic: string): Promise<boolean> {
    const { barriers } = this.#leader;
    const queries = barriers.arriving(topic);
    await Promise.all(
      queries.map(async (query) => {
        const survivors = barriers.survivors(query);
        const response = await (survivors === undefined ? this.#ends(query) : this.#endsAt(survivors, query));
        if (response.kind === 'done')
          await new Promise<void>((resolve) => barriers.take(query, response.value, () => resolve()));
      }),
    );
    return queries.length > 0;
  }

  #ends(query: MovedQueues): Promise<Outcome<Ends>> {
    return this.#context.backend.call(queueEnds, query, callLimits(this.#context, endsMs));
  }

  /**
   * Fetches the end offsets for moved queues whose former broker group is lost, by querying the topic's surviving broker groups.
   *
   * For each moved queue, the result covers every queue that may hold older messages of the same message groups. Adding queues to
   * a topic splits the existing queues, so a message group may have used a different queue before. The surviving broker groups
   * have no record of the splits, so this method tries every queue count that the topic may have had.
   */
  async #endsAt({ queues, parts }: Survivors, query: MovedQueues): Promise<Outcome<Ends>> {
    const all = Array.from({ length: queues }, (_, queue) => queue);
    const responses: Ends[] = [];
    for (const { name, part } of parts) {
      const queueIds = all.map((queue) => firstQueueOf(part) + queue);
      const response = await this.#ends({ ...query, brokerGroup: name, queueIds });
      if (response.kind !== 'done') return response;
      responses.push(response.value);
    }
    const sizes = all.map((queue) => queue + 1).filter((size) => queues % size === 0);
    return done(
      query.queueIds.map((queueId) => {
        const origins = new Set(sizes.map((size) => (queueId % topicQueuesMax) % size));
        return highestEnds([...origins].flatMap((queue) => responses.flatMap((ends) => ends[queue] ?? [])));
      }),
    );
  }

  async #openBarriers(topic: string, group: string): Promise<boolean> {
    const { barriers } = this.#leader;
    const queries = barriers.queries(topic, group);
    await Promise.all(
      queries.map(async (query) => {
        const { backend } = this.#context;
        const response = await backend.call(passedBarriers, query, callLimits(this.#context, passedMs));
        if (response.kind !== 'done') return;
        // If the former owner runs an older release, it refuses this query, and every message group waits.
        const groups = response.value.includes('waits')
          ? await backend.call(unfinishedGroups, query, callLimits(this.#context, passedMs))
          : undefined;
        barriers.recordResponses(query, response.value, groups?.kind === 'done' ? groups.value : []);
      }),
    );
    return queries.length > 0;
  }
}
