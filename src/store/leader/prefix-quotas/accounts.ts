import { queueOfDeadLetters } from '../../../model/jms.ts';
import { defaultMqttTopic } from '../../../model/mqtt/inspection.ts';
import { groupOwning } from '../../../model/quotas.ts';
import { isExpiredTopic, isPerBrokerGroup } from '../../../model/resource-key.ts';
import { claimsTopic } from '../../../model/sessions/claims.ts';
import type { TopicConfig } from '../../../model/topics.ts';
import type { Holdings } from '../backlogs/holdings.ts';
import type { LeaderContext } from '../context.ts';
import { Account, type Member } from './account.ts';

/** How many topics one tick reviews, and how many of a quota's topics are measured before a refusal or a report. */
const reviewedPerTick = 64;
const measuredMax = 32;
/** A review reuses a measurement up to this age. */
const reviewAgeMs = 500;

/** Keeps an account for each prefix quota, and assigns the topics and their held bytes to the accounts. */
export class Accounts {
  readonly #context: LeaderContext;
  readonly #holdings: Holdings;
  readonly #accounts = new Map<string, Account>();
  readonly #members = new Map<string, Member>();
  /** The topics whose accounts or held bytes can change without a send, starting with the next one to review. */
  readonly #watched = new Set<string>();
  readonly #changed = new Set<string>();
  #prefixLengths: readonly number[] = [];
  #revision = 0;

  constructor(context: LeaderContext, holdings: Holdings) {
    this.#context = context;
    this.#holdings = holdings;
    context.state.topics.changeListeners.add(this.#onTopicChanged);
  }

  readonly #onTopicChanged = (name: string): void => {
    if (this.#accounts.size > 0) this.#changed.add(name);
  };

  close(): void {
    this.#context.state.topics.changeListeners.delete(this.#onTopicChanged);
    this.#members.clear();
  }

  /** The accounts by prefix. */
  get all(): ReadonlyMap<string, Account> {
    this.#catchUp();
    return this.#accounts;
  }

  /** Returns the topic's entry with its new messages counted as held, or undefined if no quota applies to the topic. */
  member(name: string): Member | undefined {
    if (this.all.size === 0) return undefined;
    const member = this.#members.get(name);
    if (member !== undefined) this.#setHeld(member, this.#holdings.estimate(member.topic));
    return member;
  }

  /** Returns the accounts against whose `maxTopics` a topic counts here. A multi-group topic counts only at its home. */
  counting({ name, placement }: TopicConfig): readonly Account[] {
    if (this.all.size === 0 || !this.#isCounted({ name, placement })) return [];
    return this.#accountsOf(name);
  }

  /** Measures some of the account's topics again, because their consumers may have released bytes. */
  measure(account: Account): void {
    const { appliedIndex } = this.#context.state;
    if (account.measuredIndex === appliedIndex) return;
    account.measuredIndex = appliedIndex;
    for (const member of rotate(account.holding, measuredMax)) this.#measure(member, 0);
  }

  review(): void {
    if (this.all.size === 0) return;
    for (const name of rotate(this.#watched, reviewedPerTick)) {
      const member = this.#assign(name);
      if (member !== undefined) this.#measure(member, reviewAgeMs);
    }
  }

  #measure(member: Member, maxAgeMs: number): void {
    this.#holdings.recent(member.topic, maxAgeMs);
    this.#setHeld(member, this.#holdings.estimate(member.topic));
  }

  #setHeld(member: Member, heldBytes: number): void {
    if (heldBytes === member.heldBytes) return;
    for (const account of member.accounts) account.setHeld(member, heldBytes);
    member.heldBytes = heldBytes;
  }

  #catchUp(): void {
    const { prefixQuotas, topics } = this.#context.state;
    if (this.#revision !== prefixQuotas.revision && this.#readQuotas())
      for (const name of topics.live.keys()) this.#assign(name);
    if (this.#changed.size === 0) return;
    for (const name of this.#changed) this.#assign(name);
    this.#changed.clear();
  }

  /** Returns whether a quota was added or deleted. */
  #readQuotas(): boolean {
    const { quotas, revision } = this.#context.state.prefixQuotas;
    const nowMs = this.#context.elapsedMs();
    const { size } = this.#accounts;
    this.#revision = revision;
    for (const prefix of this.#accounts.keys()) if (!quotas.has(prefix)) this.#accounts.delete(prefix);
    const hasOtherPrefixes = this.#accounts.size !== size || size !== quotas.size;
    for (const [prefix, quota] of quotas) {
      const account = this.#accounts.get(prefix);
      if (account === undefined) this.#accounts.set(prefix, new Account(quota, nowMs));
      else if (account.quota !== quota) account.change(quota, nowMs);
    }
    this.#prefixLengths = [...new Set([...quotas.keys()].map(({ length }) => length))];
    return hasOtherPrefixes;
  }

  /** Adds the topic to the accounts for which it counts now, and removes it from the others. */
  #assign(name: string): Member | undefined {
    const { topics, relocations } = this.#context.state;
    const topic = topics.live.has(name) && !relocations.isHidden(name) ? topics.get(name) : undefined;
    const accounts = topic === undefined ? [] : this.#accountsOf(name);
    const isWatched = accounts.length > 0 || (topic !== undefined && groupOwning(name) !== undefined);
    if (isWatched) this.#watched.add(name);
    else this.#watched.delete(name);
    const isCounted = topic !== undefined && this.#isCounted(topic.config);
    return this.#replace(name, topic && { topic, accounts, isCounted, heldBytes: 0 });
  }

  #replace(name: string, member: Member | undefined): Member | undefined {
    const old = this.#members.get(name);
    if (old !== undefined) {
      if (member !== undefined && isSame(old, member)) return old;
      this.#setHeld(old, 0);
      for (const account of old.accounts) {
        account.topics -= Number(old.isCounted);
        account.measuring.delete(old);
      }
      this.#members.delete(name);
    }
    if (member === undefined || member.accounts.length === 0) return undefined;
    this.#members.set(name, member);
    for (const account of member.accounts) account.topics += Number(member.isCounted);
    this.#measure(member, 0);
    this.#measureOlder(member);
    return member;
  }

  #measureOlder(member: Member): void {
    const { topic, accounts } = member;
    const measured = this.#context.host.measureOlder(topic);
    if (measured === undefined) return;
    for (const account of accounts) account.measuring.add(member);
    void measured.finally(() => {
      for (const account of accounts) account.measuring.delete(member);
      if (this.#members.get(topic.config.name) !== member || topic.deleted) return;
      this.#holdings.measure(topic);
      this.#measure(member, Infinity);
    });
  }

  #isCounted({
    name,
    placement,
  }: {
    readonly name: string;
    readonly placement?: TopicConfig['placement'];
  }): boolean {
    const isHome = placement === undefined || placement.groups[placement.home] === this.#context.groupName;
    return isHome && !isPerBrokerGroup(name);
  }

  #accountsOf(name: string): readonly Account[] {
    const { topics, sessions } = this.#context.state;
    // The settings of a topic must not exempt it, because a team chooses them.
    if (name === defaultMqttTopic || name === claimsTopic || sessions.isPinned(name)) return [];
    if (isExpiredTopic(name)) return this.#matching(name.replace('%EXPIRED%', ''));
    const group = groupOwning(name);
    const named = this.#matching(group === undefined ? name : (queueOfDeadLetters(name) ?? group));
    if (group === undefined || named.length > 0) return named;
    // A team also chooses the names of its consumer groups.
    return [...new Set(topics.topicsOf(group).flatMap(({ config }) => this.#matching(config.name)))];
  }

  #matching(name: string): readonly Account[] {
    return this.#prefixLengths.flatMap((length) =>
      length > name.length ? [] : (this.#accounts.get(name.slice(0, length)) ?? []),
    );
  }
}

function isSame(a: Member, b: Member): boolean {
  return (
    a.topic === b.topic &&
    a.isCounted === b.isCounted &&
    a.accounts.length === b.accounts.length &&
    a.accounts.every((account) => b.accounts.includes(account))
  );
}

/** Moves up to `max` items from the start of the set to its end, and returns them. */
function rotate<T>(items: Set<T>, max: number): readonly T[] {
  const first: T[] = [];
  for (const item of items) if (first.push(item) === max) break;
  for (const item of first) {
    items.delete(item);
    items.add(item);
  }
  return first;
}
