import { done } from '../../../errors/outcome.ts';
import {
  listedRowsMax,
  type ListSessionsRequest,
  type RowName,
  type SessionDescription,
  type SessionList,
  type SessionSummary,
  type SessionTotals,
} from '../../../model/sessions/listing.ts';
import { brokerOf } from '../../../model/sessions/session.ts';
import type { Reply } from '../../api.ts';
import { oldestSession } from '../../sessions/oldest-session.ts';
import type { SessionRow } from '../../codecs/session-rows.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';
import { noTopic } from '../refusals.ts';

/** Lists and describes sessions for operators. */
export class SessionListing {
  readonly #context: LeaderContext;

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  list(request: ListSessionsRequest, reply: Reply<SessionList>): void {
    const { reads, state } = this.#context;
    reads.read(reply, () => {
      const topic = state.topics.get(request.topic);
      if (topic === undefined) return noTopic(request.topic);
      const end = topic.maxOffset(topic.firstQueue);
      const limit = Math.min(request.limit, listedRowsMax);
      const rows = firstByName(state.sessions.of(request.topic).values(), request, limit + 1);
      return done({
        sessions: rows.slice(0, limit).map((row) => this.#summary(row, end)),
        next: rows[limit]?.name,
        totals: this.#totals(topic, end),
      });
    });
  }

  /** Replies with null if the session does not exist. */
  describe({ topic: topicName, name }: RowName, reply: Reply<SessionDescription | null>): void {
    const { reads, state } = this.#context;
    reads.read(reply, () => {
      const topic = state.topics.get(topicName);
      if (topic === undefined) return noTopic(topicName);
      const row = state.sessions.get(topicName, name);
      if (row === undefined) return done(null);
      const { epoch, fields } = row;
      const will = row.will && { record: row.will.record, delayMs: row.will.delayMs };
      return done({ ...this.#summary(row, topic.maxOffset(topic.firstQueue)), epoch, fields, will });
    });
  }

  #summary(row: SessionRow, end: number): SessionSummary {
    const { name, user, holder, expiryMs, closedMs, will } = row;
    const position = this.#context.state.sessions.positionOf(row);
    return {
      name,
      user,
      broker: brokerOf(holder),
      expiryMs,
      expiresAtMs: holder === '' ? this.#context.time.storeMs(closedMs + expiryMs) : undefined,
      position,
      lag: Math.max(0, end - (position ?? end)),
      hasWill: will !== undefined,
    };
  }

  #totals(topic: TopicState, end: number): SessionTotals {
    const { state } = this.#context;
    const rows = state.sessions.of(topic.config.name);
    let connected = 0;
    for (const { holder } of rows.values()) if (holder !== '') connected += 1;
    const retained = state.retained.of(topic.config.name).size;
    const oldestPosition = oldestSession(this.#context, topic)?.position;
    return { sessions: rows.size, connected, retained, oldestPosition, end };
  }
}

/** Returns the first `count` selected rows in the order of their names, without sorting the whole table. */
function firstByName(
  rows: Iterable<SessionRow>,
  { prefix, state, after }: ListSessionsRequest,
  count: number,
): readonly SessionRow[] {
  const first = (some: readonly SessionRow[]): SessionRow[] =>
    some.toSorted((a, b) => (a.name < b.name ? -1 : 1)).slice(0, count);
  let kept: SessionRow[] = [];
  let last: string | undefined;
  for (const row of rows) {
    const { name, holder } = row;
    if (name < after || (last !== undefined && name > last) || !name.startsWith(prefix)) continue;
    if (state === (holder === '' ? 'connected' : 'disconnected')) continue;
    if (kept.push(row) < 2 * count) continue;
    kept = first(kept);
    last = kept.at(-1)?.name;
  }
  return first(kept);
}
