import { createHash } from 'node:crypto';
import { DecodeError, type Reader, type Writer } from '../bytes/bytes.ts';

/**
 * The number of slices (hash slots) in a topic that is spread across broker groups. The number 120 divides evenly among 2, 3, 4,
 * 5, 6, 8, 10 or 12 broker groups. A FIFO topic instead has one slice per queue, so that a single broker group stores all new
 * messages of a message group.
 */
export const sliceCount = 120;

/** The maximum number of queues that a topic can have in one broker group. This many queue ids are reserved for each broker group. */
export const topicQueuesMax = 1024;

/**
 * The length of the cooldown after a topic's slices move between broker groups. During the cooldown, sends to a moved slice are
 * also checked for duplicates at the slice's former owner. No other slices of the topic may move until the cooldown ends.
 */
export const moveCooldownMs = 60_000;

/**
 * The assignment of a topic's slices (hash slots) to broker groups. The fields identify a broker group by its index in `groups`,
 * which is called its part number.
 */
export interface Placement {
  /** The placement's version, which is the time of its creation in ms since 1970. A higher version supersedes a lower one. */
  readonly version: number;
  /** The names of the topic's broker groups. A broker group's index in this array is its part number. */
  readonly groups: readonly string[];
  /**
   * The owner of each slice, run-length encoded as a flat list of pairs. Each pair holds a broker group's index in `groups` and
   * the number of consecutive slices that it owns.
   */
  readonly owners: readonly number[];
  /**
   * The slice owners before the last move, encoded like `owners`. The list is empty except during the 60-second cooldown after a
   * move, when the former owners are still checked for duplicate sends. If a broker group hosted the topic but owned no slices,
   * it is listed with a count of 0.
   */
  readonly formerOwners: readonly number[];
  /** The index in `groups` of the topic's home, which is the broker group that coordinates the topic. */
  readonly home: number;
  /**
   * The operator's choice of broker groups for the topic's new messages. The list has one of four forms:
   * - the names of broker groups
   * - `['all']` for all broker groups
   * - a count of broker groups, such as `['3']`
   * - `[]` to keep the current slice owners
   *
   * In every form, only broker groups in the mode `open` are used.
   */
  readonly goal: readonly string[];
}

/** `balance` does not move the topics that transactions may use, and `force` spreads even those that they have used. */
export const spreadModes = ['balance', 'force'] as const;
export type SpreadMode = (typeof spreadModes)[number];

/** Returns a topic's initial placement, which divides the slices as evenly as possible among the broker groups. */
export function placed(groups: readonly string[], version: number, slices = sliceCount): Placement {
  const owners = groups.flatMap((_group, part) => [part, firstSlice(part + 1) - firstSlice(part)]);
  return { version, groups, owners, formerOwners: [], home: 0, goal: [] };

  function firstSlice(part: number): number {
    return Math.floor((part * slices) / groups.length);
  }
}

/** Returns the broker group that coordinates the topic. */
export function homeOf({ groups, home }: Placement): string {
  return groups[home] ?? '';
}

/** Returns all broker groups of the topic, with the home first. */
export function homeFirst(placement: Placement): readonly string[] {
  const home = homeOf(placement);
  return [home, ...placement.groups.filter((group) => group !== home)];
}

/** Returns the broker groups that own slices, and so receive new messages. */
export function ownersOf({ groups, owners }: Placement): readonly string[] {
  const parts = new Set(owners.filter((_part, at) => at % 2 === 0 && owners[at + 1] !== 0));
  return groups.filter((_group, part) => parts.has(part));
}

/**
 * Sorts broker groups in order of preference for a topic, using rendezvous hashing. Every gateway computes the same order for a
 * topic, and the order varies between topics.
 */
export function inOrderFor(topic: string, groups: readonly string[]): readonly string[] {
  const rank = new Map(
    groups.map((group) => [group, createHash('md5').update(`${topic}\0${group}`).digest('hex')]),
  );
  return groups.toSorted((a, b) => ((rank.get(a) ?? '') < (rank.get(b) ?? '') ? -1 : 1));
}

/**
 * Returns the slice that a message belongs to, given the 16-byte hash of its id at offset `at`. A retried send has the same id,
 * and therefore the same slice.
 */
export function sliceOf(data: Buffer, at: number): number {
  // Use the last four bytes of the id's hash, because the deduplication hash table already uses the first four.
  return data.readUInt32LE(at + 12) % sliceCount;
}

/**
 * Returns the slice of a message that was sent on its own and not in a pack. The result does not apply to FIFO topics, where the
 * message group determines the slice.
 */
export function sliceOfId(topic: string, messageId: string): number {
  return sliceOf(createHash('md5').update(`${topic}\0${messageId}`).digest(), 0);
}

/**
 * Returns the FNV-1a hash of a message group's name. In a FIFO topic, the message group's queue is `hash % queueCount`. The queue
 * number is also the slice number.
 */
export function fnv1a(data: Buffer, from: number, to: number): number {
  let hash = 0x811c9dc5;
  for (let i = from; i < to; i++) hash = Math.imul(hash ^ (data[i] ?? 0), 0x01000193);
  return hash >>> 0;
}

/** Returns the index in `Placement.groups` of the broker group that owns the slice. */
export function ownerOf({ owners }: Pick<Placement, 'owners'>, slice: number): number {
  let end = 0;
  for (let at = 0; at < owners.length; at += 2) {
    end += owners[at + 1] ?? 0;
    if (slice < end) return owners[at] ?? 0;
  }
  // A FIFO topic has one slice per queue, but its messages without a message group get their slices from `sliceOf`.
  return end === 0 ? 0 : ownerOf({ owners }, slice % end);
}

/**
 * Returns the broker group that owned the slice before the last move. Returns undefined if the slice did not move, or if the
 * 60-second cooldown after the move has ended.
 */
export function formerOwnerOf(placement: Placement, slice: number): string | undefined {
  const { groups, formerOwners } = placement;
  if (formerOwners.length === 0) return undefined;
  const former = ownerOf({ owners: formerOwners }, slice);
  return former === ownerOf(placement, slice) ? undefined : groups[former];
}

/**
 * Returns whether the broker group at index `part` of the placement is new to the topic. A broker group is new if it was added by
 * the last move and the 60-second cooldown after that move is still running. A new broker group has only about a minute of the
 * topic's messages.
 */
export function isNewPart({ formerOwners }: Placement, part: number): boolean {
  return formerOwners.length > 0 && !formerOwners.some((former, at) => at % 2 === 0 && former === part);
}

/**
 * Returns a new placement that divides the slices evenly among the `wanted` broker groups, and moves as few slices as possible. A
 * broker group that loses all of its slices stays in the placement, because it may still hold messages.
 *
 * If `slices` is a multiple of the previous slice count, the function first splits each existing slice. The resulting slices
 * inherit the owner of the original slice, and are then rebalanced.
 */
export function spread(
  placement: Placement,
  wanted: readonly string[],
  version: number,
  slices = sliceCount,
): Placement {
  const groups = [...placement.groups, ...wanted.filter((group) => !placement.groups.includes(group))];
  const slicesBefore = slicesIn(placement.owners);
  const before = Array.from({ length: slices }, (_, slice) => ownerOf(placement, slice % slicesBefore));
  const owned = (part: number): number => before.filter((owner) => owner === part).length;
  const parts = wanted.map((group) => groups.indexOf(group)).toSorted((a, b) => owned(b) - owned(a) || a - b);
  // If the slices do not divide evenly, the extra slices go to the broker groups that currently own the most.
  const room = new Map(
    parts.map((part, at) => [part, Math.floor((slices + parts.length - 1 - at) / parts.length)]),
  );
  const kept = before.map((owner) => (take(owner) ? owner : undefined));
  const after = kept.map((owner) => owner ?? parts.find(take) ?? 0);
  const formerOwners = asFormerOwners(before, placement.groups);
  return { ...placement, version, groups, owners: runsOf(after), formerOwners };

  function take(part: number): boolean {
    const left = room.get(part) ?? 0;
    room.set(part, left - 1);
    return left > 0;
  }
}

/** Returns whether a placement computed by `spread` leaves every slice with its previous owner. */
export function movesNothing({ owners, formerOwners }: Placement): boolean {
  return owners.every((value, at) => formerOwners[at] === value);
}

/**
 * Encodes slice owners in the run-length format of `Placement.formerOwners`. Each broker group that owns no slices is appended
 * with a count of 0.
 * @param owners for each slice, the index in `groups` of its owner
 */
export function asFormerOwners(owners: readonly number[], groups: readonly string[]): readonly number[] {
  return [...runsOf(owners), ...groups.flatMap((_group, part) => (owners.includes(part) ? [] : [part, 0]))];
}

/**
 * Run-length encodes a list with one owner per slice. The result is a flat list of pairs: an owner, and how many consecutive
 * slices it owns.
 */
export function runsOf(owners: readonly number[]): readonly number[] {
  const runs: number[] = [];
  for (const owner of owners)
    if (runs.at(-2) === owner) runs.push((runs.pop() ?? 0) + 1);
    else runs.push(owner, 1);
  return runs;
}

/** Returns the placement to use once the 60-second cooldown after a move has ended. It has the next version and no former owners. */
export function settled(placement: Placement): Placement {
  return { ...placement, version: placement.version + 1, formerOwners: [] };
}

/** Returns the version of a topic's placement, or 0 if the topic has no placement because it is stored in a single broker group. */
export function versionOf({ placement }: { readonly placement?: Placement }): number {
  return placement?.version ?? 0;
}

/**
 * Returns the broker group that should store new messages for the slice, which is normally the slice's owner. If `isAway` reports
 * that the owner is unavailable, returns the first available broker group from `writeTargetsOf`.
 */
export function writeTargetOf(
  placement: Placement,
  slice: number,
  isAway: (group: string) => boolean,
): string {
  const owner = placement.groups[ownerOf(placement, slice)] ?? '';
  if (!isAway(owner)) return owner;
  return writeTargetsOf(placement, slice).find((group) => !isAway(group)) ?? owner;
}

/**
 * Returns the broker groups that may store new messages for the slice, in order of preference. The slice's owner comes first. The
 * owners of the topic's other slices follow as fallbacks. All gateways compute the same order.
 */
export function writeTargetsOf(placement: Placement, slice: number): readonly string[] {
  const owner = ownerOf(placement, slice);
  const others = placement.groups.filter((_group, part) => part !== owner && shareOf(placement, part) > 0);
  const first = slice % Math.max(1, others.length);
  return [placement.groups[owner] ?? '', ...others.slice(first), ...others.slice(0, first)];
}

/** Returns the fraction (0 to 1) of the topic's slices owned by one broker group. `part` is its index in `Placement.groups`. */
export function shareOf({ owners }: Placement, part: number): number {
  let slices = 0;
  for (let at = 0; at < owners.length; at += 2) if (owners[at] === part) slices += owners[at + 1] ?? 0;
  return slices / slicesIn(owners);
}

/** Returns the total number of slices in a run-length encoded list of owners. */
export function slicesIn(owners: readonly number[]): number {
  let slices = 0;
  for (let at = 1; at < owners.length; at += 2) slices += owners[at] ?? 0;
  return slices;
}

/**
 * Returns the first queue id of the broker group at index `part` in a topic's placement. Each broker group has its own range of
 * ids, so a topic's queue ids are unique across the cluster.
 */
export function firstQueueOf(part: number): number {
  return part * topicQueuesMax;
}

/** Returns the index in the topic's `Placement.groups` of the broker group that hosts the queue. */
export function partOfQueue(queueId: number): number {
  return Math.floor(queueId / topicQueuesMax);
}

/**
 * Filters a request's queue positions down to the queues that one broker group hosts. Returns undefined if the broker group hosts
 * none of them and so needs no request. The first broker group also receives any position with an invalid queue id, and refuses
 * it.
 * @param part the broker group's index in `Placement.groups`
 * @param parts the number of broker groups in the placement
 */
export function positionsOfPart<T extends { readonly queueId: number }>(
  positions: readonly T[],
  part: number,
  parts: number,
): readonly T[] | undefined {
  const own = positions.filter(({ queueId }) => {
    const holder = partOfQueue(queueId);
    return (holder < parts ? holder : 0) === part;
  });
  return own.length > 0 || (part === 0 && positions.length === 0) ? own : undefined;
}

/** Whether a request names a queue outside the first `parts` broker groups of a placement. */
export function exceedsParts(
  { positions }: { readonly positions: readonly { readonly queueId: number }[] },
  parts: number,
): boolean {
  return positions.some(({ queueId }) => partOfQueue(queueId) >= parts);
}

export function groupOfQueue({ groups }: Placement, queueId: number): string {
  return groups[partOfQueue(queueId)] ?? '';
}

/**
 * The versions of a placement's binary encoding. `settled` is the base encoding, `moving` adds the former slice owners, and
 * `wanted` also adds the fields `home` and `goal`.
 */
const layouts = { settled: 1, moving: 2, wanted: 3 } as const;

export function writePlacement(writer: Writer, placement: Placement): void {
  const { version, groups, owners, formerOwners, home, goal } = placement;
  const layout = layoutOf(placement);
  writer.u8(layout).varint(version);
  writeNames(writer, groups);
  writeNumbers(writer, owners);
  if (layout !== layouts.settled) writeNumbers(writer, formerOwners);
  if (layout === layouts.wanted) writeNames(writer.varint(home), goal);
}

/** Returns the oldest entry of `layouts` that can encode the placement. `layouts.wanted` requires data format 4. */
function layoutOf({ formerOwners, home, goal }: Placement): number {
  if (home !== 0 || goal.length > 0) return layouts.wanted;
  return formerOwners.length > 0 ? layouts.moving : layouts.settled;
}

/** Decodes and validates a placement that `writePlacement` wrote. @throws DecodeError */
export function readPlacement(reader: Reader): Placement {
  const layout = reader.u8();
  if (layout < layouts.settled || layout > layouts.wanted)
    throw new DecodeError(`a placement has the unknown layout ${layout}`);
  return checked({
    version: reader.varint(),
    groups: readNames(reader),
    owners: readNumbers(reader),
    formerOwners: layout === layouts.settled ? [] : readNumbers(reader),
    home: layout === layouts.wanted ? reader.varint() : 0,
    goal: layout === layouts.wanted ? readNames(reader) : [],
  });
}

function writeNames(writer: Writer, names: readonly string[]): void {
  writer.varint(names.length);
  for (const name of names) writer.string(name);
}

function readNames(reader: Reader): readonly string[] {
  return Array.from({ length: reader.count(1) }, () => reader.string());
}

function writeNumbers(writer: Writer, numbers: readonly number[]): void {
  writer.varint(numbers.length);
  for (const number of numbers) writer.varint(number);
}

function readNumbers(reader: Reader): readonly number[] {
  return Array.from({ length: reader.count(1) }, () => reader.varint());
}

/** Validates a decoded placement and returns it. Throws `DecodeError` if the slice count, the home or a slice's owner is invalid. */
function checked(placement: Placement): Placement {
  const { groups, owners, formerOwners, home } = placement;
  const slices = slicesIn(owners);
  if (slices < 1 || slices > topicQueuesMax) throw new DecodeError(`a placement has ${slices} slices`);
  if (home >= groups.length) throw new DecodeError('a placement names an unknown home');
  for (const runs of formerOwners.length > 0 ? [owners, formerOwners] : [owners]) {
    if (runs.some((part, at) => at % 2 === 0 && part >= groups.length))
      throw new DecodeError('a placement names an unknown owner');
    if (slicesIn(runs) !== slices) throw new DecodeError('a placement has slices without a former owner');
  }
  return placement;
}
