import { refused, type Refusal } from '../../../errors/outcome.ts';
import { prefixQuotaNotice, prefixQuotaRefusal } from '../../../model/prefix-quota-refusals.ts';
import {
  noUsage,
  quotaLimits,
  type PrefixQuota,
  type PrefixUsage,
  type QuotaLimit,
} from '../../../model/prefix-quotas.ts';
import type { TopicConfig } from '../../../model/topics.ts';
import type { Reply, SendRequest } from '../../api.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { Holdings } from '../backlogs/holdings.ts';
import type { LeaderContext } from '../context.ts';
import type { Account, Member } from './account.ts';
import { Accounts } from './accounts.ts';

/** The used fraction from which the health check reports a limit. The alert has the same threshold. */
const warningRatio = 0.8;
const noticesMax = 20;
const usageFields = { maxHeldBytes: 'heldBytes', maxSendBytes: 'sendBytes', maxTopics: 'topics' } as const;
const noTopics: readonly string[] = [];

export const awaitingMeasurement: Refusal = refused(
  'OVERLOADED',
  'the leader is still measuring what the topics of a prefix quota hold; retry later',
);

/** One broker group's usage, by prefix. */
export type UsageReport = ReadonlyMap<string, PrefixUsage>;

/** The used fraction of one limit in the whole cluster. */
interface LimitUse {
  readonly quota: PrefixQuota;
  readonly limit: QuotaLimit;
  readonly ratio: number;
}

/** Enforces the prefix quotas on the sum of this broker group's usage and the latest reports of the others. */
export class PrefixQuotaProcessor {
  readonly #context: LeaderContext;
  readonly #accounts: Accounts;
  /** The topics with a creation in flight, and the accounts for which they will count. */
  readonly #creating = new Map<string, readonly Account[]>();

  constructor(context: LeaderContext, holdings: Holdings) {
    this.#context = context;
    this.#accounts = new Accounts(context, holdings);
  }

  get hasQuotas(): boolean {
    return this.#context.state.prefixQuotas.quotas.size > 0;
  }

  tick(): void {
    this.#accounts.review();
  }

  wake({ config }: TopicState): void {
    this.#accounts.member(config.name);
  }

  resign(): void {
    this.#accounts.close();
  }

  /** Returns undefined if no quota applies to the topic. */
  member(topic: string): Member | undefined {
    return this.#accounts.member(topic);
  }

  /** Whether the topic's new messages must wait, because one of its quotas may be full without the leader knowing yet. */
  isMeasuring(member: Member | undefined): boolean {
    return member?.accounts.some((account) => account.isMeasuring) === true;
  }

  /**
   * Returns an account that has no room for more of the topic's messages. A request is admitted whole while there is room.
   * @param settled the topics whose messages the same request acknowledges
   */
  fullAccount({ accounts }: Member, settled = noTopics): Account | undefined {
    return accounts.find((account) => {
      if (account.isFull) this.#accounts.measure(account);
      return account.isFull && !(account.admitsDraining() && this.#drains(account, settled));
    });
  }

  /** Returns an account whose send rate allows no send to the topic now. */
  throttledAccount({ accounts, topic }: Member, settled = noTopics): Account | undefined {
    const nowMs = this.#context.elapsedMs();
    return accounts.find(
      (account) => !account.rate.admits(topic.config.name, this.#drains(account, settled), nowMs),
    );
  }

  #drains(account: Account, settled: readonly string[]): boolean {
    return settled.some((topic) => this.member(topic)?.accounts.includes(account) === true);
  }

  /** Counts a refused request, and returns its refusal. */
  refuse({ quota }: Account, limit: QuotaLimit): Refusal {
    this.#context.refusals.count('prefix-quota');
    return prefixQuotaRefusal(quota, limit);
  }

  /** Returns a refusal if the topic has no room for copies of stored messages, to which the send rate does not apply. */
  copyRefusal(topic: string, settled = noTopics): Refusal | undefined {
    const member = this.member(topic);
    if (this.isMeasuring(member)) return awaitingMeasurement;
    const full = member && this.fullAccount(member, settled);
    return full && this.refuse(full, 'maxHeldBytes');
  }

  /** Returns a refusal if a commit, which cannot wait, must not send to the topic now. */
  commitRefusal(topic: string, settled: readonly string[]): Refusal | undefined {
    const member = this.member(topic);
    const throttled = member && this.throttledAccount(member, settled);
    return this.copyRefusal(topic, settled) ?? (throttled && this.refuse(throttled, 'maxSendBytes'));
  }

  /** Counts an admitted send as held until the returned callback receives its outcome. */
  track<T>(member: Member | undefined, { topic, records }: SendRequest, reply: Reply<T>): Reply<T> {
    if (member === undefined) return reply;
    const [{ accounts }, { length }] = [member, records];
    const nowMs = this.#context.elapsedMs();
    for (const account of accounts) {
      account.queuedBytes += length;
      account.rate.take(topic, length, nowMs);
    }
    return (outcome) => {
      for (const account of accounts) account.queuedBytes -= length;
      this.#accounts.member(topic);
      reply(outcome);
    };
  }

  /** Whether a quota limits the creation of this topic. */
  limitsCreation(config: TopicConfig): boolean {
    return this.#accounts.counting(config).some(({ quota }) => quota.maxTopics !== undefined);
  }

  creationRefusal(config: TopicConfig): Refusal | undefined {
    const { live } = this.#context.state.topics;
    const accounts = this.#accounts.counting(config);
    if (accounts.length === 0 || live.has(config.name) || this.#creating.has(config.name)) return undefined;
    const nowMs = this.#context.elapsedMs();
    const full = accounts.find((account) => {
      const creating = [...this.#creating].filter(([name, all]) => !live.has(name) && all.includes(account));
      return account.total(nowMs).topics + creating.length >= (account.quota.maxTopics ?? Infinity);
    });
    return full && this.refuse(full, 'maxTopics');
  }

  /** Counts a topic whose creation has been added to a log entry, until `endCreation`. */
  beginCreation(config: TopicConfig): void {
    const accounts = this.#accounts.counting(config);
    if (accounts.length > 0) this.#creating.set(config.name, accounts);
  }

  endCreation(topic: string): void {
    this.#creating.delete(topic);
  }

  /** Returns this broker group's part of a quota's usage. */
  usage(prefix: string): PrefixUsage {
    const account = this.#accounts.all.get(prefix);
    if (account === undefined) return noUsage;
    this.#accounts.measure(account);
    return account.local(this.#context.elapsedMs());
  }

  /** Whether `report` would understate the held bytes. */
  get isReportIncomplete(): boolean {
    return [...this.#accounts.all.values()].some((account) => account.isMeasuring);
  }

  /** Returns this broker group's usage of the quotas that it uses at all, for the other leaders. */
  report(): UsageReport {
    const nowMs = this.#context.elapsedMs();
    const all = [...this.#accounts.all].map(([prefix, account]) => [prefix, account.local(nowMs)] as const);
    return new Map(all.filter(([, usage]) => usage.heldBytes + usage.sendBytes + usage.topics > 0));
  }

  /** Replaces the reports of the other broker groups. */
  setReports(reports: readonly UsageReport[]): void {
    const nowMs = this.#context.elapsedMs();
    for (const [prefix, account] of this.#accounts.all)
      account.setOthers(
        reports.flatMap((report) => report.get(prefix) ?? []),
        nowMs,
      );
  }

  /** Returns the use of every limit, highest first. */
  uses(): readonly LimitUse[] {
    const nowMs = this.#context.elapsedMs();
    const uses = [...this.#accounts.all.values()].flatMap((account) => {
      const [{ quota }, usage] = [account, account.total(nowMs)];
      return quotaLimits.flatMap((limit) => {
        const max = quota[limit];
        return max === undefined ? [] : { quota, limit, ratio: usage[usageFields[limit]] / max };
      });
    });
    return uses.sort((a, b) => b.ratio - a.ratio);
  }

  /** Describes the limits that are nearly or fully used. They are not problems, because a team must not fail the cluster's health check. */
  notices(): readonly string[] {
    return this.uses()
      .filter(({ ratio }) => ratio >= warningRatio)
      .slice(0, noticesMax)
      .map(({ quota, limit, ratio }) => prefixQuotaNotice(quota, limit, ratio));
  }
}
