import { refused, unknown, type Outcome, type Refusal } from '../../errors/outcome.ts';
import { dataFormats } from '../../model/data-formats.ts';
import type { ReachedLimit } from '../../model/groups.ts';
import { isJmsGroup } from '../../model/jms.ts';
import { inOrderFor, ownersOf, topicQueuesMax } from '../../model/placement.ts';
import type { StoredPolicy } from '../../model/remains.ts';
import { frozenKey, servedBy } from '../../model/relocation.ts';
import { isPerBrokerGroup } from '../../model/resource-key.ts';
import { claimsTopic } from '../../model/sessions/claims.ts';
import type { TopicConfig } from '../../model/topics.ts';
import type { ReceiptHandle } from '../consumers/handle.ts';
import type { ReplicatedState } from '../state.ts';
import type { TopicState } from '../topics/topics.ts';
import { isFrontTopic } from '../../model/front-topics.ts';

/** The part of a request type that identifies the topic of a request. */
export interface Routed<Req> {
  readonly route?: { readonly to: string; topic?(request: Req): string };
}

const movingText = 'the topic is moving to another broker group; retry later';
/** Makes the gateway retry until the freeze has ended. */
export const frozen = refused('NO_LEADER', movingText);
const leaving = refused(
  'OVERLOADED',
  'the topics of this broker group are moving to another one; retry later',
);

/** Decides which topics a decommission relocates, and ensures that only one broker group serves each of them (S68). */
export class RelocationGate {
  /** The topics that the target cannot accept. They move by placement instead, unless they are pinned. */
  readonly declined = new Set<string>();
  /** The broker groups that have declined a pinned topic. */
  readonly avoided = new Set<string>();
  /** Selects the topics that the leader is about to freeze, and whose requests it already holds back. */
  closing: ((topic: string) => boolean) | undefined;
  /** Whether the leader is removing delayed messages from hidden copies, whose messages must then not move to pages. */
  isDropping = false;
  /** Whether the state of the frozen topics has been captured, so that the target would miss a later change. */
  isSealed = false;
  /** The topics whose inherited queues become visible with an entry that is in flight. */
  activating: readonly TopicState[] = [];
  readonly #state: ReplicatedState;
  readonly #groupName: string;
  readonly #format: () => number;

  constructor(state: ReplicatedState, groupName: string, format: () => number) {
    this.#state = state;
    this.#groupName = groupName;
    this.#format = format;
  }

  get isLeaving(): boolean {
    return this.#state.brokerGroups.modeOf(this.#groupName) === 'leaving';
  }

  /** The broker group that should receive the bound topics. The choice ignores leadership, so that an election does not change it. */
  get target(): string | undefined {
    const { brokerGroups } = this.#state;
    const open = brokerGroups.names.filter(
      (name) => name !== this.#groupName && brokerGroups.modeOf(name) === 'open',
    );
    const ranked = inOrderFor(this.#groupName, open);
    return ranked.find((name) => !this.avoided.has(name)) ?? ranked[0];
  }

  /** Whether the topic holds sessions or client ids, or is meant to. It can then move only whole. */
  isPinned(name: string): boolean {
    const { topics, sessions } = this.#state;
    const config = topics.live.get(name);
    return sessions.isPinned(name) || (config !== undefined && isFrontTopic(config) && isInOneGroup(config));
  }

  /** Whether sessions, JMS destinations or atomic commits use a topic whose new messages all go to one broker group. */
  isBound(name: string): boolean {
    const { topics, relocations } = this.#state;
    const topic = topics.get(name);
    if (topic === undefined || !hasOneOwner(topic.config)) return false;
    // A destination that was created on first use has these settings, and may have no consumer group.
    const isDestination =
      topics.live.has(claimsTopic) && topic.config.type === 'MIXED' && topic.config.queues === 1;
    return (
      isDestination ||
      relocations.isBound(name) ||
      this.isPinned(name) ||
      [...topic.groups.keys()].some((group) => isJmsGroup(name, group))
    );
  }

  /** Whether a commit must record its use of the topic. */
  needsBinding(name: string): boolean {
    const { topics, relocations } = this.#state;
    if (relocations.isBound(name) || this.#format() < dataFormats.relocation) return false;
    const config = topics.live.get(name);
    return config !== undefined && hasOneOwner(config);
  }

  /** Whether a decommission would relocate the topic. */
  relocates(name: string): boolean {
    const { topics, relocations } = this.#state;
    const config = topics.live.get(name);
    if (config === undefined || !isInOneGroup(config) || this.#format() < dataFormats.relocation)
      return false;
    if (this.declined.has(name) || relocations.active.get(name)?.phase === 'arriving') return false;
    // A topic with this many queues has no room to inherit as many again.
    const needsWholeMove = config.retentionMs !== undefined || 2 * config.queues > topicQueuesMax;
    return this.isBound(name) || (needsWholeMove && this.movesRetained(config));
  }

  get policy(): StoredPolicy {
    return this.#state.brokerGroups.policyOf(this.#groupName);
  }

  /** Whether a decommission must move the topic's stored messages before the broker group retires (S124). */
  keepsStored({ name, retentionMs }: TopicConfig): boolean {
    return !isPerBrokerGroup(name) && (retentionMs !== undefined || this.policy !== 'discard');
  }

  /** Whether a decommission must move the topic's stored messages, and the data format allows it to. */
  movesRetained(config: TopicConfig): boolean {
    return this.keepsStored(config) && this.#format() >= dataFormats.inheritedQueues;
  }

  /** Whether the topic's only owner is another broker group, to which this one can move the backlog that commits need there. */
  isDisplaced(name: string): boolean {
    const config = this.#state.topics.live.get(name);
    if (config?.placement === undefined || this.#format() < dataFormats.inheritedQueues) return false;
    return hasOneOwner(config) && !ownersOf(config.placement).includes(this.#groupName);
  }

  /** Whether commits use a topic that is displaced. */
  isStranded(name: string): boolean {
    return this.#state.relocations.isBound(name) && this.isDisplaced(name);
  }

  /** Whether the handle was issued here, or by the broker group from which the topic came. */
  owns(topic: string, handle: ReceiptHandle | undefined): handle is ReceiptHandle {
    if (handle === undefined) return false;
    return (
      handle.brokerGroup === this.#groupName ||
      handle.brokerGroup === this.#state.relocations.rowOf(topic)?.source
    );
  }

  /** Lists the topic's queues if it is frozen, which explains the lag of its consumer groups. */
  limitsOf({ config: { name: topic }, queueIds }: TopicState): ReachedLimit[] {
    if (this.#state.relocations.active.get(topic)?.phase !== 'frozen') return [];
    return queueIds.map((queueId) => ({ topic, queueId, key: frozenKey }));
  }

  /** Refuses a new topic that would be left behind. The retry of an AMQP or STOMP front then creates it at the target. */
  creationRefusal(config: TopicConfig): Refusal | undefined {
    const hasClosed =
      this.isLeaving && (this.closing !== undefined || this.#state.relocations.active.size > 0);
    return hasClosed && isInOneGroup(config) ? leaving : undefined;
  }

  /** Returns a refusal that makes the gateway wait or go to another broker group, or undefined if the request may run. */
  refusal<Req>({ route }: Routed<Req>, request: Req): Refusal | undefined {
    const { relocations, topics } = this.#state;
    if (route?.topic === undefined || (relocations.active.size === 0 && this.closing === undefined))
      return undefined;
    const topic = route.topic(request);
    const row = relocations.active.get(topic);
    if (row === undefined) return this.closing?.(topic) === true ? frozen : undefined;
    if (row.phase === 'moved') return topics.live.has(topic) ? undefined : servedBy(row.target);
    return row.phase === 'frozen' ? frozen : servedBy(row.source);
  }

  /** Makes the gateway retry a request that a freeze has overtaken, as it would after an election. */
  guarded<Req, Res>(what: Routed<Req>, request: Req, outcome: Outcome<Res>): Outcome<Res> {
    const refusal = this.refusal(what, request);
    if (refusal === undefined) return outcome;
    if (outcome.kind === 'refused') return refusal;
    return refusal === frozen && !this.isSealed ? outcome : unknown(movingText);
  }
}

function isInOneGroup({ name, placement }: TopicConfig): boolean {
  return !isPerBrokerGroup(name) && (placement?.groups.length ?? 1) === 1;
}

function hasOneOwner({ name, placement }: TopicConfig): boolean {
  return !isPerBrokerGroup(name) && (placement === undefined || ownersOf(placement).length === 1);
}
