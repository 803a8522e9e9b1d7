import { done, type Outcome } from '../../errors/outcome.ts';
import type { ClusterBackend } from '../../gateway/backend.ts';
import { passedBarriers, queueEnds } from '../../gateway/operations/barriers.ts';
import { firstQueueOf, topicQueuesMax } from '../../model/placement.ts';
import type { Clock, Scheduled } from '../../runtime/clock.ts';
import type { QueueEnd } from '../../store/codecs/queue-ends.ts';
import { highestEnds } from '../../store/topics/ordering-barriers.ts';
import type { MovedQueues, Survivors } from '../../store/leader/placements/barriers.ts';
import type { Leader } from '../../store/leader/leader.ts';

interface BarrierPollerDeps {
  readonly clock: Clock;
  readonly backend: Pick<ClusterBackend, 'call'>;
}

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
const pauseMs = { least: 10, most: 1000, growth: 1.25 } as const;
const never = new AbortController().signal;

/**
 * Preserves FIFO order for queues that moved to this broker group from another one. Each moved queue has an ordering barrier. The
 * barrier withholds the queue's new messages from a consumer group until that consumer group has consumed the older messages,
 * which stay on the former broker group.
 *
 * This class fetches each queue's end offset from the former broker group. It then polls that broker group until the waiting
 * consumer groups have reached the end offset. The pending work is derived from the log, so a new leader resumes it.
 */
export class BarrierPoller {
  readonly #deps: BarrierPollerDeps;
  #session: Leader | undefined;
  readonly #inFlight = new Set<string>();
  readonly #pauses = new Set<Scheduled>();

  constructor(deps: BarrierPollerDeps) {
    this.#deps = deps;
  }

  /** Starts polling when this broker becomes leader. The caller passes undefined to stop polling when the broker steps down. */
  lead(session: Leader | undefined): void {
    this.#session = session;
    this.#inFlight.clear();
    for (const pause of this.#pauses) pause[Symbol.dispose]();
    this.#pauses.clear();
    if (session === undefined) return;
    const { barriers } = session;
    barriers.onArriving = (topic) => this.#poll(session, topic, () => this.#takeQueues(session, topic));
    barriers.onWanted = (topic, group) =>
      this.#poll(session, `${topic} ${group}`, () => this.#openBarriers(session, topic, group));
    barriers.wakeAll();
  }

  /** Repeats `step` until it returns false. Does nothing if a polling loop with the same key (`what`) is already running. */
  #poll(session: Leader, what: string, step: () => Promise<boolean>): void {
    if (session !== this.#session || this.#inFlight.has(what)) return;
    this.#inFlight.add(what);
    void this.#repeat(session, step).finally(() => {
      if (session === this.#session) this.#inFlight.delete(what);
    });
  }

  async #repeat(session: Leader, step: () => Promise<boolean>): Promise<void> {
    for (let waitMs: number = pauseMs.least; await step();) {
      if (session !== this.#session) return;
      await this.#pause(waitMs);
      waitMs = Math.min(pauseMs.most, waitMs * pauseMs.growth);
    }
  }

  /** Waits for `ms`. The promise never resolves if leadership changes in the meantime. */
  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const pause = this.#deps.clock.after(ms, () => {
        this.#pauses.delete(pause);
        resolve();
      });
      this.#pauses.add(pause);
    });
  }

  /**
   * Fetches the end offsets that the topic's moved queues had on their former broker groups, and records the offsets in the log.
   * Returns false if there was nothing to fetch.
   */
  async #takeQueues({ barriers }: Leader, topic: string): Promise<boolean> {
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
    return this.#deps.backend.call(queueEnds, query, this.#limits(endsMs));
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

  async #openBarriers({ barriers }: Leader, topic: string, group: string): Promise<boolean> {
    const queries = barriers.queries(topic, group);
    await Promise.all(
      queries.map(async (query) => {
        const response = await this.#deps.backend.call(passedBarriers, query, this.#limits(passedMs));
        if (response.kind === 'done') barriers.recordResponses(query, response.value);
      }),
    );
    return queries.length > 0;
  }

  #limits(responseMs: number): { deadlineMs: number; signal: AbortSignal } {
    return { deadlineMs: this.#deps.clock.monotonicMs() + responseMs, signal: never };
  }
}
