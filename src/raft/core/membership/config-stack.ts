import { assert } from '../../../errors/flotilla-error.ts';
import type { VoterSet } from './quorum.ts';
import type { Floor, GroupConfig, Index, Input, Member, NodeId, RestoredState } from '../types.ts';

interface Entry {
  readonly index: Index;
  readonly config: GroupConfig;
}

const none: readonly Entry[] = [];

/**
 * The Raft configurations (member lists) in the log, oldest first, starting with the one in effect at the floor. A configuration
 * takes effect as soon as it is appended, even before it is committed. Truncating its entry restores the previous configuration
 * (R53). Quorums are always derived from the member list (R57).
 */
export class ConfigStack {
  #entries: Entry[];
  #members = new Map<NodeId, Member>();
  /** The new disk id of each member whose disk was replaced after the active configuration was written. */
  readonly #successors = new Map<NodeId, string>();
  /** The voters of the active configuration. Quorum functions accept several voter sets, but this list has only one. */
  voterSets: readonly VoterSet[] = [];
  /** The largest number of voters in any Raft configuration from the floor on. */
  peakVoters = 0;

  constructor(restored: RestoredState) {
    this.#entries = [{ index: restored.floor.index, config: restored.floor.config }];
    this.#refresh();
    for (const { index, config } of restored.configs) this.push(index, config);
  }

  get latest(): GroupConfig {
    return this.#top.config;
  }
  get latestIndex(): Index {
    return this.#top.index;
  }

  member(id: NodeId): Member | undefined {
    return this.#members.get(id);
  }

  isVoter(id: NodeId): boolean {
    return this.#members.get(id)?.role === 'voter';
  }

  isStandby(id: NodeId): boolean {
    return isStandby(this.latest, this.#members.get(id));
  }

  isDrained(id: NodeId): boolean {
    return isDrained(this.#members.get(id));
  }

  /**
   * Records the new disk id of a member whose disk was replaced. The next configuration change discards this record, because each
   * configuration lists the members' current disks.
   */
  succeed({ peer, diskId, configIndex }: Extract<Input, { kind: 'diskSucceeded' }>): void {
    if (configIndex === this.latestIndex) this.#successors.set(peer, diskId);
  }

  isSuccessor(id: NodeId, diskId: string): boolean {
    return this.#successors.get(id) === diskId;
  }

  /** Returns the Raft configuration that is in effect at log index `index`, together with the index of its entry. */
  at(index: Index): Entry {
    return this.#entries.findLast((entry) => entry.index <= index) ?? this.#top;
  }

  /** Counts the Raft configurations that are not committed, given the commit index `commit`. */
  above(commit: Index): number {
    if (this.latestIndex <= commit) return 0;
    return this.#entries.filter((entry) => entry.index > commit).length;
  }

  /** Returns the Raft configurations whose log index is in [from, to]. */
  between(from: Index, to: Index): readonly Entry[] {
    if (this.latestIndex < from) return none;
    return this.#entries.filter((entry) => entry.index >= from && entry.index <= to);
  }

  push(index: Index, config: GroupConfig): void {
    assert(
      index > this.latestIndex,
      `the configuration at ${index} was appended after the one at ${this.latestIndex} (I10)`,
    );
    const change = this.latest.members.length === 0 ? 0 : votersChanged(this.latest, config);
    assert(change <= 1, `the configuration at ${index} changes ${change} voters at once (I10)`);
    assert(
      formatOf(config) >= formatOf(this.latest),
      `the configuration at ${index} goes back to format ${config.format} (I10)`,
    );
    this.#entries.push({ index, config });
    this.#refresh();
  }

  truncate(from: Index): void {
    if (this.latestIndex < from) return;
    while (this.#entries.length > 1 && this.latestIndex >= from) this.#entries.pop();
    this.#refresh();
  }

  /** Called when retention moves the floor. Replaces all configurations up to the new floor with the one in effect at that floor. */
  advanceFloor({ index, config }: Floor): void {
    const { version } = this.at(index).config;
    assert(
      version === config.version,
      `the floor ${index} has configuration ${config.version}, but the log has ${version} (I10)`,
    );
    this.#entries = [{ index, config }, ...this.#entries.filter((entry) => entry.index > index)];
  }

  reset({ index, config }: Floor): void {
    this.#entries = [{ index, config }];
    this.#refresh();
  }

  get #top(): Entry {
    const top = this.#entries.at(-1);
    assert(top !== undefined, 'there is no configuration (I10)');
    return top;
  }

  #refresh(): void {
    const sizes = this.#entries.map(
      ({ config }) => config.members.filter(({ role }) => role === 'voter').length,
    );
    this.peakVoters = Math.max(...sizes);
    const { members } = this.latest;
    this.#successors.clear();
    this.#members = new Map(members.map((member) => [member.id, member]));
    const voters = members.filter((member) => member.role === 'voter').map((member) => member.id);
    assert(voters.length > 0 || members.length === 0, 'the configuration has no voters (R57)');
    this.voterSets = [voters];
  }
}

/** Returns the newest data format that log entries may use under this Raft configuration. */
export function formatOf({ format = 1 }: GroupConfig): number {
  return format;
}

export function isDrained(member: Member | undefined): boolean {
  return member?.mode !== undefined;
}

/** Whether the member is a learner at a site that has no voter. The site of a new learner is recorded with its disk id (R64). */
export function isStandby({ members }: GroupConfig, member: Member | undefined): boolean {
  if (member?.role !== 'learner' || member.diskId === undefined) return false;
  return members.every(({ role, site }) => role !== 'voter' || site !== member.site);
}

/** Counts how many voters are added or removed between two Raft configurations. */
export function votersChanged(before: GroupConfig, after: GroupConfig): number {
  const had = new Set(before.members.filter((m) => m.role === 'voter').map((m) => m.id));
  const has = new Set(after.members.filter((m) => m.role === 'voter').map((m) => m.id));
  let changed = 0;
  for (const id of had) if (!has.has(id)) changed++;
  for (const id of has) if (!had.has(id)) changed++;
  return changed;
}
