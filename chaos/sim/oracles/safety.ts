import { join } from 'node:path';
import { headerDamage } from '../../../src/commitlog/format/batch.ts';
import { readU64 } from '../../../src/bytes/u64.ts';
import { positionName } from '../../../src/commitlog/format/bytes.ts';
import { batchHeader as H, batchMagic } from '../../../src/commitlog/format/layout.ts';
import { assert } from '../../../src/errors/flotilla-error.ts';
import { majority } from '../../../src/raft/core/membership/quorum.ts';
import { toIndex, type GroupConfig, type Index, type Member } from '../../../src/raft/core/types.ts';
import type { SimNode } from '../world/node.ts';

/** The log position and chain checksum of a committed entry. */
interface Committed {
  readonly chain: Buffer;
  readonly offset: number;
  readonly bytes: number;
}

/** A batch and its log position. */
interface Bytes {
  readonly offset: number;
  readonly data: Buffer;
}

/** Checks the safety invariants, with access to all disks at once. */
export class SafetyOracle {
  readonly #nodes: readonly SimNode[];
  readonly #leaders = new Map<number, string>();
  /** The committed entries by index. Element 0 is a placeholder. */
  readonly #committed: Committed[] = [{ chain: Buffer.alloc(8), offset: 0, bytes: 0 }];
  #config: GroupConfig = { version: 0, members: [] };

  constructor(nodes: readonly SimNode[]) {
    this.#nodes = nodes;
  }

  get commit(): number {
    return this.#committed.length - 1;
  }

  /** The newest configuration that was committed. */
  get config(): GroupConfig {
    return this.#config;
  }

  /** Returns whether the newest committed entry, and therefore every earlier one, is durable on this disk. */
  holdsAll(node: SimNode): boolean {
    const newest = this.#committed.at(-1);
    if (newest === undefined || this.commit === 0) return true;
    const how = { length: H.bytes, durable: true };
    const header = readAt(node, newest.offset, how);
    return header.length === H.bytes && header.subarray(H.chain, H.chain + 8).equals(newest.chain);
  }

  /** Forgets the committed entries that the only surviving disk lacks. All others must outlast the recovery (I19, I20). */
  continueFrom(survivor: SimNode): void {
    while (!this.holdsAll(survivor)) this.#committed.pop();
  }

  /** A term has one leader (I17), and it has every committed entry (I19). */
  onLeader(node: SimNode, term: number): void {
    const other = this.#leaders.get(term);
    assert(
      other === undefined || other === node.id,
      `${other} and ${node.id} are both leaders in term ${term} (I17)`,
    );
    this.#leaders.set(term, node.id);
    const newest = this.#committed.at(-1);
    if (newest === undefined || this.commit === 0) return;
    const chain = this.#chainOf(node, this.commit, newest);
    assert(
      chain?.equals(newest.chain) === true,
      `leader ${node.id} of term ${term} lacks entry ${this.commit} (I19)`,
    );
  }

  /**
   * All brokers commit the same entry at each index (I20), and it is durable on a majority of disks, including those of dead
   * processes (I21).
   */
  onCommit(node: SimNode, from: Index, to: Index): void {
    for (let index: number = from; index <= to; index++) {
      const known = this.#committed[index];
      if (known === undefined) this.#first(node, toIndex(index));
      else {
        const chain = this.#chainOf(node, index, known);
        assert(
          chain?.equals(known.chain) === true,
          `${node.id} committed a different entry at index ${index} (I20)`,
        );
      }
    }
  }

  #first(node: SimNode, index: Index): void {
    assert(index === this.#committed.length, `${node.id} commits ${index} after ${this.commit} (I20)`);
    const batch = node.replica?.log.recent(index, index)?.[0] ?? this.#stored(node, index);
    assert(batch !== undefined, `${node.id} commits entry ${index}, which is not in its log (I20)`);
    this.#onQuorum(node, index, batch);
    const chain = Buffer.from(batch.data.subarray(H.chain, H.chain + 8));
    this.#committed.push({ chain, offset: batch.offset, bytes: batch.data.length });
    const status = node.replica?.node.status();
    if (status !== undefined && status.configIndex <= index) this.#config = status.config;
  }

  /** Reads the entry from the node's page cache. It is either directly after its predecessor or at the start of the next segment. */
  #stored(node: SimNode, index: Index): Bytes | undefined {
    const before = this.#committed[index - 1];
    if (before === undefined) return undefined;
    const end = before.offset + before.bytes;
    const { segmentBytes } = node.options;
    for (const offset of [end, end - (end % segmentBytes) + segmentBytes]) {
      const header = readAt(node, offset, { length: H.bytes, durable: false });
      if (header.length < H.bytes || header.readUInt32LE(H.magic) !== batchMagic) continue;
      if (readU64(header, H.index) !== index) continue;
      const data = readAt(node, offset, { length: header.readUInt32LE(H.totalBytes), durable: false });
      return { offset, data };
    }
    return undefined;
  }

  #onQuorum(node: SimNode, index: Index, batch: Bytes): void {
    const config = node.replica?.node.status().config;
    const voters = config?.members.filter(({ role }) => role === 'voter') ?? [];
    const holders = voters.filter((voter) => {
      const disk = this.#nodes.find((other) => other.id === voter.id);
      return disk !== undefined && hasSeat(disk, voter) && isDurable(disk, batch);
    });
    // Disks with bit rot also count, because their copy was intact when they acknowledged it.
    const rotten = voters.filter(({ id }) =>
      this.#nodes.some((other) => other.id === id && other.platter.rotten),
    );
    const doubtful = rotten.filter((voter) => !holders.includes(voter)).length;
    assert(
      holders.length + doubtful >= majority(voters.length),
      `entry ${index} was committed while durable on only ${holders.length} of ${voters.length} disks (I21)`,
    );
  }

  /** Returns the entry's chain checksum from the node's memory, or else from its page cache. */
  #chainOf(node: SimNode, index: number, where: Committed): Buffer | undefined {
    const at = toIndex(index);
    const [recent] = node.replica?.log.recent(at, at) ?? [];
    if (recent !== undefined) return recent.data.subarray(H.chain, H.chain + 8);
    const header = readAt(node, where.offset, { length: H.bytes, durable: false });
    if (header.length < H.bytes) return undefined;
    // A damaged header does not show what the node committed. It is either repaired or detected by the final checks.
    return headerDamage(header) === undefined ? header.subarray(H.chain, H.chain + 8) : where.chain;
  }
}

/** Returns whether the node is this member, which requires the disk id that the configuration names (R0). */
export function hasSeat(node: SimNode, member: Member): boolean {
  return node.id === member.id && (member.diskId === undefined || member.diskId === node.diskId);
}

/** Returns whether the entry would survive a power loss now. */
function isDurable(node: SimNode, batch: Bytes): boolean {
  return readAt(node, batch.offset, { length: batch.data.length, durable: true }).equals(batch.data);
}

function readAt(node: SimNode, position: number, how: { length: number; durable: boolean }): Buffer {
  const base = position - (position % node.options.segmentBytes);
  const path = join(node.segmentsDir, positionName(base));
  const { names } = node.platter;
  const file = how.durable ? names.getDurable(path) : names.get(path);
  return file?.read(position - base, how.length, how.durable) ?? Buffer.alloc(0);
}
