import { randomUUID } from 'node:crypto';
import { done, type Checked, type Outcome } from '../../errors/outcome.ts';
import { dataFormats } from '../../model/data-formats.ts';
import type { EncodedMessages } from '../../model/message/record-encoder.ts';
import { endedPrefix, type Claim, type ClaimChange, type ClaimResult } from '../../model/sessions/claims.ts';
import type { TopicConfig, TopicStatus } from '../../model/topics.ts';
import type { ReadMessagesRequest, ReadMessagesResult } from '../../store/api.ts';
import { deadLetterTopicConfig } from '../../store/messages/dead-letter.ts';
import { hostedPrefix } from '../../store/consumers/lease-limits.ts';
import { sentTo } from '../admin/parts.ts';
import { onceReady } from '../view/once-ready.ts';
import { everyGroupHas } from '../admin/wanted-groups.ts';
import type { CallLimits } from '../call-limits.ts';
import { findTopic, type GatewayState } from '../gateway-state.ts';
import { changeClaim, findClaim, sweepClaims } from '../operations/claims.ts';
import { changeGroup } from '../operations/consumer-groups.ts';
import { readMessages } from '../operations/read.ts';
import { unassigned } from '../operations/records.ts';
import { beginGroup } from '../operations/shared-groups.ts';
import { createTopic, describeTopic } from '../operations/topics.ts';
import { prepareEncoded } from '../validate/prepare-encoded.ts';
import type { PreparedMessages } from '../validate/prepare.ts';
import { validated } from '../validate/rejected.ts';
import { groupsWith, topicInView } from '../view/topics.ts';
import type { SessionStore } from './session-store.ts';
import { TopicSessions } from './topic-sessions.ts';

/** The identity under which a broker leases messages for one consumer. The leases end 10 s after the last `keepAlive`. */
export interface HostedConsumer {
  readonly clientId: string;
  keepAlive(): void;
  leave(): void;
}

/** Returns a copy of messages that were already passed to `Sender.send`, so that the send can be retried. */
export function forRetry(messages: PreparedMessages): PreparedMessages {
  return { ...messages, records: unassigned(messages.records) };
}

/** The requests that JMS destinations need beyond a `Caller`. They have no user, so the front must authorize each client's actions. */
export class DestinationStore {
  /** The topic that holds the claims and the messages of temporary destinations. */
  readonly topic: string;
  readonly watch: SessionStore['watch'];
  readonly #state: GatewayState;
  readonly #sessions: TopicSessions;

  constructor(state: GatewayState, topic: string) {
    this.topic = topic;
    this.#state = state;
    this.#sessions = new TopicSessions(state, topic);
    this.watch = this.#sessions.watch;
  }

  /** Creates the topic if it is missing. Refuses until every broker group uses data format 6, because any may host a destination. */
  async ensureTopic(limits: CallLimits): Promise<Outcome<null>> {
    const ready =
      this.knownTopic(this.topic) === undefined
        ? await onceReady(() => everyGroupHas(dataFormats.sessions, this.#state.backend.view), limits)
        : done(null);
    return ready.kind === 'done' ? this.#sessions.ensureTopic(limits, { type: 'MIXED' }) : ready;
  }

  /** Returns a topic's settings from the cluster view, which may lag. */
  knownTopic(topic: string): TopicConfig | undefined {
    return topicInView(this.#state.backend.view, topic);
  }

  /** Returns the first broker group that hosts a topic, once the cluster view has the topic. */
  hostOf(topic: string): string | undefined {
    return groupsWith(topic, this.#state.backend.view.groups)[0]?.name;
  }

  /** Creates a dead-letter topic before its first dead letter, if the topic `origin` exists. */
  async createDeadLetterTopic(
    name: string,
    origin: string,
    limits: CallLimits,
  ): Promise<Outcome<TopicConfig>> {
    const { backend } = this.#state;
    const found = await findTopic(backend, origin, limits);
    if (found.kind !== 'done') return found;
    return backend.call(sentTo(createTopic, this.hostOf(origin)), deadLetterTopicConfig(name), limits);
  }

  prepare(encoded: EncodedMessages): Checked<PreparedMessages> {
    return validated(() => prepareEncoded(encoded, this.#state.wallMs(), this.#state.delayMsMax));
  }

  describe(topic: string, limits: CallLimits): Promise<Outcome<TopicStatus>> {
    return this.#state.backend.call(describeTopic, topic, limits);
  }

  read(request: ReadMessagesRequest, limits: CallLimits): Promise<Outcome<ReadMessagesResult>> {
    return this.#state.backend.call(readMessages, request, limits);
  }

  beginGroup(topic: string, group: string, limits: CallLimits): Promise<Outcome<null>> {
    return this.#state.backend.call(beginGroup, { topic, group }, limits);
  }

  /** @param name identifies the client in `flotilla group describe` */
  hostConsumer(name: string): HostedConsumer {
    const { backend } = this.#state;
    const clientId = `${hostedPrefix}${name.slice(0, 64)}/${randomUUID().slice(-12)}`;
    return {
      clientId,
      keepAlive: () => backend.clientAlive(clientId),
      leave: () => backend.clientGone(clientId),
    };
  }

  findClaim(name: string, limits: CallLimits): Promise<Outcome<Claim | null>> {
    return this.#state.backend.call(findClaim, { topic: this.topic, name }, limits);
  }

  changeClaim(change: Omit<ClaimChange, 'topic'>, limits: CallLimits): Promise<Outcome<ClaimResult>> {
    return this.#state.backend.call(changeClaim, { topic: this.topic, ...change }, limits);
  }

  /** Returns the consumer groups of ended subscriptions that have not been deleted yet. */
  sweep(limits: CallLimits): Promise<Outcome<readonly string[]>> {
    return this.#state.backend.call(sweepClaims, this.topic, limits);
  }

  /** Deletes the consumer group of an ended subscription. If that fails, a later sweep returns the group again. */
  async deleteEnded(group: string, limits: CallLimits): Promise<void> {
    const deleted = await this.#state.backend.call(changeGroup, { kind: 'delete', group }, limits);
    const name = endedPrefix + group;
    const change = { name, user: '', holder: name, number: 0, expectedGroup: '', subscription: null };
    if (deleted.kind === 'done') await this.changeClaim({ action: 'delete', ...change }, limits);
  }
}
