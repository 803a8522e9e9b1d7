import { factsOf, type QueryBroker } from '../../client/admin/facts.ts';
import type { BrokerGroupFacts } from '../../client/admin/findings.ts';
import { unlessAborted } from '../../net/aborts.ts';
import type { BrokerStatus } from '../../model/brokers.ts';
import type { BrokerGroupInfo } from '../../model/cluster.ts';
import type { GroupMembers } from '../../model/members.ts';

/**
 * The dashboard reports a broker as down after this many consecutive polls without a response. Until then, it reports the broker
 * as slow, because the broker's machine may just be busy.
 */
export const missesMax = 3;

/**
 * The state of a broker group from the dashboard's latest poll. If a broker did not respond to that poll, its previous response
 * is used instead, until the broker has missed `missesMax` polls in a row.
 */
export interface RecentFacts extends BrokerGroupFacts {
  /**
   * The slow brokers, which missed the latest poll but do not count as down yet. Maps each broker's name to the age of its last
   * response in milliseconds, or to undefined if the broker has never responded.
   */
  readonly late: ReadonlyMap<string, number | undefined>;
  /**
   * Whether the dashboard is still waiting for the leader to report the member list. While this is true, the leader counts as
   * slow rather than down.
   */
  readonly awaitsLeader: boolean;
}

interface LastResponse<T> {
  readonly value: T | undefined;
  readonly atMs: number;
  /** The number of polls that have failed since `value` was received. */
  readonly misses: number;
}

interface Poll {
  /** The statuses that have arrived so far. */
  readonly statuses: readonly BrokerStatus[];
  readonly facts: Promise<RecentFacts>;
}

/**
 * Polls the brokers of each broker group for their status. Keeps each broker's last response, so that a briefly slow broker does
 * not appear to be down.
 */
export class FactsReader {
  readonly #ask: QueryBroker;
  readonly #now: () => number;
  readonly #statuses = new Map<string, LastResponse<BrokerStatus>>();
  readonly #members = new Map<string, LastResponse<GroupMembers>>();
  readonly #running = new Map<string, Poll>();

  /** @param now returns the monotonic time in milliseconds */
  constructor(ask: QueryBroker, now: () => number = () => performance.now()) {
    this.#ask = ask;
    this.#now = now;
  }

  /**
   * Polls a broker group's brokers and returns the group's state. Concurrent callers share one poll, so that a missed response is
   * counted only once.
   * @param signal ends the wait, in which case the result has only the statuses that have arrived
   */
  async of(group: BrokerGroupInfo, signal?: AbortSignal): Promise<RecentFacts> {
    const poll = this.#running.get(group.name) ?? this.#start(group);
    return (await unlessAborted(poll.facts, signal)) ?? this.#unfinished(group, [...poll.statuses]);
  }

  #start(group: BrokerGroupInfo): Poll {
    const statuses: BrokerStatus[] = [];
    const facts = factsOf(group, this.#ask, (status) => void statuses.push(status))
      .then((complete) => this.#record(complete))
      .finally(() => void this.#running.delete(group.name));
    const poll = { statuses, facts };
    this.#running.set(group.name, poll);
    return poll;
  }

  /** Describes a poll that is still running. A broker that has not responded yet counts as slow, unless it is known to be down. */
  #unfinished(group: BrokerGroupInfo, statuses: readonly BrokerStatus[]): RecentFacts {
    const isDown = (last: LastResponse<unknown> | undefined): boolean => (last?.misses ?? 0) >= missesMax;
    const pending = group.brokers
      .filter(({ name, live }) => live && statuses.every((status) => status.name !== name))
      .map(({ name }) => name)
      .filter((name) => !isDown(this.#statuses.get(`${group.name} ${name}`)));
    const leader = leaderOf({ group, statuses });
    const awaitsLeader = leader !== undefined && !isDown(this.#members.get(group.name));
    // The poll asks the leader for the member list last, so the leader is slow only if no other response is pending.
    const slow = pending.length === 0 && awaitsLeader ? [leader] : pending;
    const late = new Map(slow.map((name) => [name, undefined]));
    return { group, statuses, members: undefined, late, awaitsLeader };
  }

  #record(facts: BrokerGroupFacts): RecentFacts {
    const { group } = facts;
    const nowMs = this.#now();
    const late = new Map<string, number | undefined>();
    const ageOf = ({ value, atMs }: LastResponse<unknown>): number | undefined =>
      value === undefined ? undefined : nowMs - atMs;
    const lastMembers = noted(this.#members, group.name, { value: facts.members, nowMs });
    // Only the leader reports the member list. If the list is missing although the broker group has a leader, that leader counts
    // as slow until it has missed `missesMax` polls.
    const leader = leaderOf(facts);
    const isLeaderLate = leader !== undefined && isLate(lastMembers);
    if (isLeaderLate) late.set(leader, ageOf(lastMembers));
    const members = facts.members ?? (isLeaderLate ? lastMembers.value : undefined);
    const statuses = group.brokers.flatMap(({ name, live }) => {
      const value = facts.statuses.find((status) => status.name === name);
      const last = noted(this.#statuses, `${group.name} ${name}`, { value, nowMs });
      const isDead = !live || members?.members.find((member) => member.name === name)?.alive === false;
      if (value !== undefined || isDead || !isLate(last)) return value ?? [];
      late.set(name, ageOf(last));
      return last.value ?? [];
    });
    return { group, statuses, members, late, awaitsLeader: isLeaderLate && members === undefined };
  }
}

function leaderOf({ group, statuses }: Pick<BrokerGroupFacts, 'group' | 'statuses'>): string | undefined {
  return statuses.find(({ role }) => role === 'leader')?.name ?? group.leader;
}

function isLate({ misses }: LastResponse<unknown>): boolean {
  return misses > 0 && misses < missesMax;
}

/**
 * Records the result of a poll under `name`. Returns the most recent successful response, with the number of polls missed since.
 * @param value the response, or undefined if the poll got none
 */
function noted<T>(
  responses: Map<string, LastResponse<T>>,
  name: string,
  { value, nowMs }: { readonly value: T | undefined; readonly nowMs: number },
): LastResponse<T> {
  const before = responses.get(name) ?? { value: undefined, atMs: nowMs, misses: 0 };
  const last =
    value === undefined ? { ...before, misses: before.misses + 1 } : { value, atMs: nowMs, misses: 0 };
  responses.set(name, last);
  return last;
}
