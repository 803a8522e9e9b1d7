import { modeOf, type BrokerGroupInfo, type BrokerGroupMode } from '../../model/cluster.ts';
import {
  formerOwnerOf,
  homeOf,
  movesNothing,
  shareOf,
  slicesIn,
  versionOf,
  type Placement,
} from '../../model/placement.ts';
import type { MoveList, PlacementPicture, RoutedTopic } from '../model.ts';

/** The maximum number of moving topics that the cluster page lists. Draining a broker group may move thousands of topics at once. */
const movesShown = 10;

/**
 * Returns whichever of two configurations of a topic has the newer placement. While a topic moves between broker groups, some
 * groups still report the previous placement.
 */
function newer(config: RoutedTopic, other: RoutedTopic | undefined): RoutedTopic {
  return other === undefined || versionOf(config) > versionOf(other) ? config : other;
}

export function configIn(groups: readonly BrokerGroupInfo[], name: string): RoutedTopic | undefined {
  return groups
    .flatMap(({ topics }) => topics.get(name) ?? [])
    .reduce<RoutedTopic | undefined>((known, config) => newer(config, known), undefined);
}

/** Returns all topics of the broker groups without duplicates. If several broker groups report a topic, the newest placement wins. */
export function newestTopics(groups: readonly BrokerGroupInfo[]): readonly RoutedTopic[] {
  const configs = new Map<string, RoutedTopic>();
  for (const { topics } of groups)
    for (const [name, config] of topics) configs.set(name, newer(config, configs.get(name)));
  return [...configs.values()];
}

export function isMoving(placement: Placement | undefined): boolean {
  return placement !== undefined && placement.formerOwners.length > 0 && !movesNothing(placement);
}

export function placementPicture(placement: Placement, groups: readonly BrokerGroupInfo[]): PlacementPicture {
  const slices = slicesIn(placement.owners);
  const before = isMoving(placement) ? { ...placement, owners: placement.formerOwners } : placement;
  const formerOwners = Array.from({ length: slices }, (_, slice) => formerOwnerOf(placement, slice));
  return {
    home: homeOf(placement),
    goal: placement.goal,
    slices,
    moving: formerOwners.filter((owner) => owner !== undefined).length,
    parts: placement.groups.map((brokerGroup, part) => ({
      brokerGroup,
      mode: reportedMode(groups.find(({ name }) => name === brokerGroup)),
      slices: Math.round(shareOf(placement, part) * slices),
      slicesBefore: Math.round(shareOf(before, part) * slices),
    })),
  };
}

/**
 * Returns a broker group's mode, or undefined if no leader has reported the mode yet. Returns `retired` (decommissioned) if the
 * broker group is absent from the cluster view. A broker group that is merely stopped still appears in the view.
 */
function reportedMode(group: BrokerGroupInfo | undefined): BrokerGroupMode | undefined {
  if (group === undefined) return 'retired';
  const mode = modeOf(group);
  return mode === 'open' && group.hasUnknownTopics === true ? undefined : mode;
}

/**
 * Lists the topics whose slices (hash slots) are being reassigned between broker groups.
 * @param mayKnow returns whether the visitor may see the topic
 */
export function movesIn(groups: readonly BrokerGroupInfo[], mayKnow: (topic: string) => boolean): MoveList {
  const moving = newestTopics(groups)
    .filter(({ name, placement }) => isMoving(placement) && mayKnow(name))
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const first = moving
    .slice(0, movesShown)
    .flatMap(({ name, placement }) =>
      placement === undefined ? [] : { topic: name, ...placementPicture(placement, groups) },
    );
  return { first, total: moving.length };
}
