import { factsOf, type QueryBroker } from '../../client/admin/facts.ts';
import type { BrokerGroupFacts } from '../../client/admin/findings.ts';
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

/**
 * Polls the brokers of each broker group for their status. Keeps each broker's last response, so that a briefly slow broker does
 * not appear to be down.
 */
export class FactsReader {
  readonly #ask: QueryBroker;
  readonly #now: () => number;
  readonly #statuses = new Map<string, LastResponse<BrokerStatus>>();
  readonly #members = new Map<string, LastResponse<GroupMembers>>();
  readonly #running = new Map<string, Promise<RecentFacts>>();

  /** @param now returns the monotonic time in milliseconds */
  constructor(ask: QueryBroker, now: () => number = () => performance.now()) {
    this.#ask = ask;
    this.#now = now;
  }

  /**
   * Polls a broker group's brokers and returns the group's state. Concurrent callers share one poll, so that a missed response is
   * counted only once.
   */
  of(group: BrokerGroupInfo): Promise<RecentFacts> {
    const { name } = group;
    const running =
      this.#running.get(name) ?? this.#read(group).finally(() => void this.#running.delete(name));
    this.#running.set(name, running);
    return running;
  }

  async #read(group: BrokerGroupInfo): Promise<RecentFacts> {
    const facts = await factsOf(group, this.#ask);
    const nowMs = this.#now();
    const late = new Map<string, number | undefined>();
    const ageOf = ({ value, atMs }: LastResponse<unknown>): number | undefined =>
      value === undefined ? undefined : nowMs - atMs;
    const lastMembers = noted(this.#members, group.name, { value: facts.members, nowMs });
    // Only the leader reports the member list. If the list is missing although the broker group has a leader, that leader counts
    // as slow until it has missed `missesMax` polls.
    const leader = facts.statuses.find(({ role }) => role === 'leader')?.name ?? group.leader;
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
