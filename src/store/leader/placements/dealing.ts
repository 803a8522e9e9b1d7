import { homeOf, inOrderFor, ownersOf, placed, spread, type Placement } from '../../../model/placement.ts';
import { slicesOf, type TopicConfig } from '../../../model/topics.ts';
import { isPerBrokerGroup } from '../../../model/resource-key.ts';

/** The current state of the broker groups, as a topic's home sees it. */
export interface Situation {
  /** Whether the broker group is drained or gone, and so should not receive new messages. */
  isClosed(group: string): boolean;
  /** Whether the broker group has left the cluster permanently. */
  isGone(group: string): boolean;
  /** Whether the broker group is unavailable, because it has no leader or is too old to support modes such as `draining`. */
  isAway(group: string): boolean;
  /** The broker groups that can accept slices now, because both `isClosed` and `isAway` are false for them. */
  readonly ready: readonly string[];
  /**
   * The broker groups in `ready` that have had a leader for at least `steadyMs`. Only these are added to existing topics whose
   * goal is `all`.
   */
  readonly steady: readonly string[];
}

/**
 * Computes the next placement for a topic whose home is the local broker group. Returns undefined if nothing should change. The
 * function moves as few slices as possible:
 * - Slices move away from closed (drained or gone) broker groups, and back to reopened ones.
 * - If the topic's goal is `all`, slices also move to new broker groups.
 * - If the home is closed, another broker group becomes the home.
 * - Nothing changes while a current or future owner is unavailable (`isAway`), because that owner would miss the new placement.
 */
export function nextPlacement(
  config: TopicConfig,
  home: string,
  situation: Situation,
  nowMs: number,
): Placement | undefined {
  const { name, placement } = config;
  const isHomeClosed = situation.isClosed(home);
  if ((placement === undefined && !isHomeClosed) || isPerBrokerGroup(name)) return undefined;
  const slices = slicesOf(config);
  const now = placement ?? { ...placed([home], 0, slices), goal: [home] };
  if (!mayDecide(name, now, home, situation)) return undefined;
  const owners = ownersOf(now);
  const goal = goalOf(now);
  const wanted = wantedOwners({ name, owners, goal }, situation).slice(0, slices);
  const isHomeKept = !isHomeClosed && homeOf(now) === home;
  if ((areSame(wanted, owners) && isHomeKept) || !canLearn(owners, wanted, situation)) return undefined;
  const next = spread(now, wanted, Math.max(nowMs, now.version + 1), slices);
  const [successor = home] = isHomeClosed ? inOrderFor(name, wanted) : [];
  return { ...next, home: next.groups.indexOf(successor), goal };
}

/**
 * Returns which broker groups the operator wants the topic to use (see `Placement.goal`). A topic that was spread before data
 * format 4 has no stored goal, so the function returns the current owners of its slices.
 */
function goalOf(placement: Placement): readonly string[] {
  return placement.goal.length > 0 ? placement.goal : ownersOf(placement);
}

function areSame(some: readonly string[], others: readonly string[]): boolean {
  return some.length === others.length && some.every((group) => others.includes(group));
}

/**
 * Whether all current owners (`owners`) and future owners (`wanted`) of a topic's slices are available to store a new placement.
 * Returns false if `wanted` is empty.
 */
function canLearn(owners: readonly string[], wanted: readonly string[], situation: Situation): boolean {
  return wanted.length > 0 && ![...owners, ...wanted].some((group) => situation.isAway(group));
}

/**
 * Whether the broker group `group` may change the topic's placement now. Normally only the topic's home may do so, and only after
 * the previous move's cooldown. If the home is permanently gone, the surviving broker groups choose a successor by rendezvous
 * hashing (`inOrderFor`).
 */
function mayDecide(topic: string, placement: Placement, group: string, situation: Situation): boolean {
  const home = homeOf(placement);
  if (!situation.isGone(home)) return home === group && placement.formerOwners.length === 0;
  const survivors = placement.groups.filter((other) => !situation.isGone(other));
  return inOrderFor(topic, survivors)[0] === group;
}

interface Wish {
  readonly name: string;
  readonly owners: readonly string[];
  readonly goal: readonly string[];
}

/**
 * Returns the broker groups that should own the topic's slices, current owners first. The result is empty if no broker group is
 * open.
 */
function wantedOwners({ name, owners, goal }: Wish, situation: Situation): readonly string[] {
  const kept = owners.filter((group) => !situation.isClosed(group));
  const [word = ''] = goal;
  if (word === 'all') {
    const all = [...kept, ...situation.steady.filter((group) => !owners.includes(group))];
    return all.length > 0 ? all : situation.ready;
  }
  const isCount = /^\d+$/.test(word);
  const named = isCount ? [] : goal.filter((group) => !situation.isClosed(group));
  if (named.length > 0) return named;
  const count = isCount ? Number(word) : goal.length;
  if (kept.length >= count) return kept.slice(0, count);
  const others = situation.ready.filter((group) => !owners.includes(group));
  return [...kept, ...inOrderFor(name, others)].slice(0, count);
}

/**
 * Whether a broker group has missed `placement`. `shown` is the topic configuration that the broker group reports, or undefined
 * if it does not report the topic. A slice owner without the topic is still creating or deleting the topic, so it has missed
 * nothing. Any other broker group without the topic has missed the placement, because it must be new and reuse a lost broker
 * group's name.
 */
export function hasMissed(
  brokerGroup: string,
  shown: TopicConfig | undefined,
  placement: Placement,
): boolean {
  if (shown === undefined) return !ownersOf(placement).includes(brokerGroup);
  return shown.placement !== undefined && shown.placement.version < placement.version;
}
