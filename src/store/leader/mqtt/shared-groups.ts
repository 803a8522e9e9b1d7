import { hasDeliveryLimits } from '../../../model/groups.ts';
import { done, type Failure, type Outcome } from '../../../errors/outcome.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import { queueGroup, type AddressReport } from '../../../model/jms.ts';
import { parseShared } from '../../../model/mqtt/names.ts';
import {
  isSharedGroup,
  sharedGroupName,
  sharedLimits,
  type ShareChange,
} from '../../../model/mqtt/shared-groups.ts';
import { decodeSubscriptions, subscriptionPages } from '../../../model/mqtt/subscriptions.ts';
import type { PeekRequest, Reply } from '../../api.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { ConsumerGroupProcessor } from '../consumer-groups/consumer-groups.ts';
import type { LeaderContext } from '../context.ts';
import { noTopic, notLeader } from '../refusals.ts';
import { beginQueueGroup, recordAddressUse } from '../retention/queue-group.ts';
import { advanceShare, type AbsentShareParts } from './absent-share.ts';
import type { ByUser } from '../../../model/quotas.ts';
import { clientKey, userOf } from '../../../model/identity/client-key.ts';
import type { Quota } from '../../quota.ts';
import { ShareOwners } from './share-owners.ts';
import { Sweep } from '../../../runtime/sweep.ts';

interface Parts extends AbsentShareParts {
  readonly consumerGroups: ConsumerGroupProcessor;
  clientAlive(clientId: string): void;
  clientGone(clientId: string): void;
}

const sweepMs = 10_000;
const sharePrefix = Buffer.from('$share/');

/**
 * Creates and deletes the consumer groups of MQTT's shared subscriptions. A group exists while a broker has connected members, or a
 * stored session has the subscription. An abandoned group must be deleted, because it would hold back retention forever.
 */
export class SharedGroupProcessor {
  readonly #context: LeaderContext;
  readonly #sweep: Sweep;
  readonly #parts: Parts;
  /** Maps each group to its consumers, and each consumer to the time on the steady clock at which it counts as gone. */
  readonly #consumers = new Map<string, Map<string, number>>();
  /** The last pending change of each group. Changes run in sequence, so that no join is confirmed during a deletion. */
  readonly #changes = new Map<string, Promise<unknown>>();
  readonly #owners = new ShareOwners();
  readonly #quota: Quota;
  /** No consumer counts as gone before this time. */
  #silentAtMs = 0;
  #sweepAtMs: number;
  /** The topics whose groups without a consumer are being advanced. */
  readonly #advancing = new Set<TopicState>();

  constructor(context: LeaderContext, parts: Parts) {
    this.#context = context;
    this.#sweep = new Sweep(context.slicing);
    this.#parts = parts;
    this.#quota = context.quotas.track('sharedSubscriptions', this.#owners.counts);
    const { topics } = context.state;
    const shared = [...topics.consumers()].filter((group) => group.startsWith('share-'));
    for (const topic of new Set(shared.flatMap((group) => topics.topicsOf(group)))) this.adopt(topic);
    this.#sweepAtMs = context.elapsedMs() + sharedLimits.silenceMs;
  }

  /** A new leader knows only the consumers that hold leases. The consumer '' stands for the others until they have joined again. */
  adopt(topic: TopicState): void {
    const untilMs = this.#context.elapsedMs() + sharedLimits.silenceMs;
    for (const group of groupsOf(topic)) {
      const consumers = new Map([['', untilMs]]);
      for (const progress of topic.groups.get(group) ?? [])
        for (const [, { clientId }] of progress?.leases.active ?? []) consumers.set(clientId, untilMs);
      this.#consumers.set(group, consumers);
      this.#owners.add(topic, group, this.#context.state.owners.get(topic.config.name, group)?.user ?? '');
    }
  }

  change(change: ShareChange, reply: Reply<null>): void {
    const group = sharedGroupName(change.topic, change.filter);
    this.#inSequence(group, async () => {
      const topic = this.#context.state.topics.get(change.topic);
      if (this.#context.closed) reply(notLeader);
      else if (topic === undefined) this.#context.reads.read(reply, () => noTopic(change.topic));
      else if (change.action === 'join') await this.#join(topic, group, change, reply);
      else {
        this.#remove(group, change.consumer);
        await this.#deleteIfAbandoned(topic, group);
        reply(done(null));
      }
    });
  }

  /** Commits the start offsets of any consumer group that is new to the topic, so that retention keeps its messages. */
  begin({ topic, group, user = '' }: ByUser<Pick<PeekRequest, 'topic' | 'group'>>, reply: Reply<null>): void {
    if (group === queueGroup(topic) && this.#context.format() >= dataFormats.destinations)
      return beginQueueGroup(this.#context, { name: topic, isDeclared: false, user }, reply);
    this.#inSequence(group, async () => {
      const clientId = clientKey(user, `begin/${group}`);
      const failure = await this.#begin({ topic, group, clientId, filter: { kind: 'tag', expression: '*' } });
      if (this.#context.clients.isAlive(clientId, this.#context.clock())) this.#parts.clientGone(clientId);
      this.#confirm(failure, reply);
    });
  }

  declareQueue(name: string, reply: Reply<null>, user = ''): void {
    beginQueueGroup(this.#context, { name, isDeclared: true, user }, reply);
  }

  reportAddressUse(report: AddressReport, reply: Reply<null>): void {
    recordAddressUse(this.#context, report, reply);
  }

  tick(): void {
    const nowMs = this.#context.elapsedMs();
    if (nowMs >= this.#silentAtMs) this.#removeSilent(nowMs);
    if (nowMs < this.#sweepAtMs) return;
    this.#sweepAtMs = nowMs + sweepMs;
    this.#owners.prune(this.#consumers);
    this.#sweep.start(this.#context.state.topics.all(), (topic) => {
      if (this.#context.state.relocations.isFenced(topic.config.name)) return;
      const idle = groupsOf(topic).filter((group) => !this.#consumers.has(group));
      if (idle.length === 0) return;
      const filters = this.#storedFilters(topic, idle);
      for (const group of idle)
        if (!filters.has(group)) this.#inSequence(group, () => this.#deleteIfAbandoned(topic, group));
      if (filters.size > 0 && !this.#advancing.has(topic)) void this.#advance(topic, filters);
    });
  }

  async #advance(topic: TopicState, filters: ReadonlyMap<string, string>): Promise<void> {
    this.#advancing.add(topic);
    for (const [group, filter] of filters)
      await advanceShare(this.#context, this.#parts, { topic, group, filter });
    this.#advancing.delete(topic);
  }

  async #join(topic: TopicState, group: string, change: ShareChange, reply: Reply<null>): Promise<void> {
    const { consumer } = change;
    // A new subscription must not get the backlog of an earlier one that has not been swept yet.
    await this.#deleteIfAbandoned(topic, group);
    if (!this.#consumers.has(group) && !topic.groups.has(group)) {
      this.#owners.prune(this.#consumers);
      const refusal = this.#quota.refusal(userOf(consumer));
      if (refusal !== undefined) return reply(refusal);
    }
    this.#owners.add(topic, group, userOf(consumer));
    const consumers = this.#consumers.get(group) ?? new Map<string, number>();
    this.#consumers.set(group, consumers.set(consumer, this.#context.elapsedMs() + sharedLimits.silenceMs));
    this.#parts.clientAlive(consumer);
    const filter = { kind: 'mqtt', expression: parseShared(change.filter)?.filter ?? '' } as const;
    return this.#confirm(
      await this.#begin({ topic: change.topic, group, clientId: consumer, filter }),
      reply,
    );
  }

  /** A peek commits the start offset of a new consumer group, but may time out before that is applied. */
  async #begin(
    who: Pick<PeekRequest, 'topic' | 'group' | 'clientId' | 'filter'>,
  ): Promise<Failure | undefined> {
    const request = { ...who, attemptId: '', pollMs: 0, batchSize: 1, invisibleMs: 0, autoRenew: false };
    while (this.#context.state.topics.get(who.topic)?.groups.has(who.group) !== true) {
      const peeked = await new Promise<Outcome<unknown>>(
        (resolve) => void this.#parts.receives.peek(request, resolve),
      );
      if (peeked.kind !== 'done') return peeked;
    }
    return undefined;
  }

  #confirm(failure: Failure | undefined, reply: Reply<null>): void {
    if (failure === undefined) this.#context.reads.read(reply, () => done(null));
    else reply(failure);
  }

  #remove(group: string, consumer: string): void {
    const consumers = this.#consumers.get(group);
    consumers?.delete(consumer);
    if (consumers?.size === 0) this.#consumers.delete(group);
    if (consumer !== '') this.#parts.clientGone(consumer);
  }

  /** If the deletion fails, the next sweep retries it. */
  async #deleteIfAbandoned(topic: TopicState, group: string): Promise<void> {
    if (this.#consumers.has(group) || !topic.groups.has(group)) return;
    // A deletion would end the pause or the limits as soon as the only subscriber reconnects.
    const { groups } = this.#context.state;
    if (groups.isPaused(group) || hasDeliveryLimits(groups.settings(group))) return;
    if (this.#storedFilters(topic, [group]).size > 0) return;
    await new Promise((resolve) => this.#parts.consumerGroups.change({ kind: 'delete', group }, resolve));
  }

  /** Returns the topic filter of each group to which a stored session subscribes. It stops at the first subscriber of the last group. */
  #storedFilters({ config: { name } }: TopicState, groups: readonly string[]): ReadonlyMap<string, string> {
    const filters = new Map<string, string>();
    const remaining = new Set(groups);
    const seen = new Set<string>();
    for (const { fields } of this.#context.state.sessions.of(name).values()) {
      if (remaining.size === 0) break;
      const pages = subscriptionPages(fields).filter((page) => page.includes(sharePrefix));
      for (const { filter } of pages.flatMap(decodeSubscriptions)) {
        const shared = seen.has(filter) ? undefined : parseShared(filter);
        if (shared === undefined) continue;
        seen.add(filter);
        const group = sharedGroupName(name, filter);
        if (remaining.delete(group)) filters.set(group, shared.filter);
      }
    }
    return filters;
  }

  #removeSilent(nowMs: number): void {
    this.#silentAtMs = nowMs + sharedLimits.silenceMs;
    for (const [group, consumers] of this.#consumers)
      for (const [consumer, untilMs] of consumers) {
        if (untilMs <= nowMs) this.#remove(group, consumer);
        else this.#silentAtMs = Math.min(this.#silentAtMs, untilMs);
      }
  }

  #inSequence(group: string, run: () => Promise<void>): void {
    const last = (this.#changes.get(group) ?? Promise.resolve()).then(run).finally(() => {
      if (this.#changes.get(group) === last) this.#changes.delete(group);
    });
    this.#changes.set(group, last);
  }
}

function groupsOf(topic: TopicState): string[] {
  return [...topic.groups.keys()].filter((group) => isSharedGroup(topic.config.name, group));
}
