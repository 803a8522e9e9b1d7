import { unlessAborted } from '../../net/aborts.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { countsAsLag } from '../../model/resource-key.ts';
import type { TopicTotal } from '../../model/topics.ts';
import type { GroupTraffic, TopicTraffic } from '../model.ts';
import { missesMax } from './recent-facts.ts';
import { forEachRow } from './rows.ts';

type Totals = ReadonlyMap<string, TopicTotal>;
/** The message counts and rates of each topic, keyed by topic name. */
export type TrafficByTopic = ReadonlyMap<string, TopicTraffic>;

/** The message counts and rates of all topics, combined from several broker groups. */
export interface SharedTraffic {
  /** The counts and rates of each topic, summed over the broker groups that responded. */
  readonly topics: TrafficByTopic;
  /** Broker groups whose leader did not respond. */
  readonly silent: readonly string[];
}

interface Snapshot {
  readonly atMs: number;
  readonly totals: Totals;
}

/** The time window over which send and consumption rates are averaged. It grows with the pause, so that it spans two polls. */
const windowMs = 10_000;
/**
 * The minimum pause between two polls of a leader. The pause grows by one millisecond for each topic in the leader's response, so
 * that a leader with many topics is polled less often.
 */
const pauseMs = 1500;

interface GroupState {
  /** The message totals from the polls within the averaging window, oldest first. */
  snapshots: readonly Snapshot[];
  untilMs: number;
  /** The result of the last successful poll. `misses` counts the polls that have failed since then. */
  lastResponse: TrafficByTopic | undefined;
  misses: number;
  response: Promise<TrafficByTopic | undefined>;
}

/**
 * Computes send and consumption rates by polling each leader for its message totals and comparing successive responses. All open
 * pages of one visitor share the same polls.
 */
export class Traffic {
  readonly #ask: (brokerGroup: string) => Promise<readonly TopicTotal[]>;
  readonly #now: () => number;
  readonly #groups = new Map<string, GroupState>();

  /** @param now returns the monotonic time in milliseconds */
  constructor(
    ask: (brokerGroup: string) => Promise<readonly TopicTotal[]>,
    now: () => number = () => performance.now(),
  ) {
    this.#ask = ask;
    this.#now = now;
  }

  /**
   * Returns the message counts and rates of a broker group's topics. If the broker group's leader does not respond, this method
   * returns the previous result. Once `missesMax` polls in a row have failed, it returns undefined instead.
   */
  of(brokerGroup: string): Promise<TrafficByTopic | undefined> {
    const nowMs = this.#now();
    const state = this.#groups.get(brokerGroup) ?? {
      snapshots: [],
      untilMs: nowMs,
      lastResponse: undefined,
      misses: 0,
      response: Promise.resolve(undefined),
    };
    if (nowMs < state.untilMs) return state.response;
    this.#groups.set(brokerGroup, state);
    state.untilMs = Infinity;
    state.response = this.#read(brokerGroup, state);
    return state.response;
  }

  /** @param signal ends the wait, in which case the leaders that have not responded yet count as silent */
  async ofAll(brokerGroups: readonly string[], signal?: AbortSignal): Promise<SharedTraffic> {
    const parts = await Promise.all(brokerGroups.map((name) => unlessAborted(this.of(name), signal)));
    const topics = new Map<string, TopicTraffic>();
    for (const known of parts)
      await forEachRow(known ?? [], ([name, part]) => {
        const others = topics.get(name);
        topics.set(name, others === undefined ? part : added(others, part));
      });
    return { topics, silent: brokerGroups.filter((_name, at) => parts[at] === undefined) };
  }

  async #read(brokerGroup: string, state: GroupState): Promise<TrafficByTopic | undefined> {
    const list = await this.#ask(brokerGroup).catch((error: unknown) => {
      state.misses = FlotillaError.is(error) && error.isPassing ? state.misses + 1 : missesMax;
    });
    const atMs = this.#now();
    state.untilMs = atMs + pauseMs + (list?.length ?? 0);
    if (list === undefined) return state.misses < missesMax ? state.lastResponse : undefined;
    state.misses = 0;
    const totals = new Map<string, TopicTotal>();
    const traffic = new Map<string, TopicTraffic>();
    const recent = state.snapshots.filter((snapshot) => atMs - snapshot.atMs < windowMs + 2 * list.length);
    await forEachRow(list, (total) => {
      totals.set(total.name, total);
      traffic.set(total.name, trafficOf(total, recent, atMs));
    });
    state.snapshots = [...recent, { atMs, totals }];
    state.lastResponse = traffic;
    return state.lastResponse;
  }
}

function trafficOf(total: TopicTotal, recent: readonly Snapshot[], atMs: number): TopicTraffic {
  const before = recent.find(({ totals }) => totals.has(total.name));
  const old = before?.totals.get(total.name);
  const seconds = before === undefined ? 0 : (atMs - before.atMs) / 1000;
  const rate = (messages: number): number | undefined =>
    old === undefined || seconds === 0 ? undefined : Math.max(0, messages / seconds);
  const sent = total.sent - (old?.sent ?? 0);
  const consumers = total.groups.filter(({ group }) => countsAsLag(total.name, group));
  const oldLags = new Map(old?.groups.map(({ group, lag }) => [group, lag]));
  const groups = consumers.map(({ group, lag }): GroupTraffic => {
    const oldLag = oldLags.get(group);
    return { group, lag, outRate: oldLag === undefined ? undefined : rate(sent - (lag - oldLag)) };
  });
  return { stored: total.stored, inRate: rate(sent), groups: groups.toSorted((a, b) => b.lag - a.lag) };
}

/** Adds up the counts and rates that two broker groups report for the same topic. */
function added(a: TopicTraffic, b: TopicTraffic): TopicTraffic {
  const groups = new Map(a.groups.map((group) => [group.group, group]));
  for (const { group, lag, outRate } of b.groups) {
    const known = groups.get(group) ?? { group, lag: 0, outRate: 0 };
    groups.set(group, { group, lag: known.lag + lag, outRate: sumOf([known.outRate, outRate]) });
  }
  return {
    stored: a.stored + b.stored,
    inRate: sumOf([a.inRate, b.inRate]),
    groups: [...groups.values()].toSorted((one, other) => other.lag - one.lag),
  };
}

/** Returns the sum, or undefined if any part is unknown. */
export function sumOf(parts: readonly (number | undefined)[]): number | undefined {
  return parts.reduce<number | undefined>(
    (sum, part) => (sum === undefined || part === undefined ? undefined : sum + part),
    0,
  );
}
