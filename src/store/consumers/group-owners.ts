import type { Reader, Writer } from '../../bytes/bytes.ts';
import { leaseLimits } from './lease-limits.ts';

interface Owner {
  readonly clientId: string;
  readonly groups: Set<number>;
}

/**
 * Maps the hashes of one queue's message groups to the consumers that own them. When the table is full, it evicts the group with
 * the oldest delivery. That cannot reorder messages, because a consumer also keeps a group for as long as it holds a lease in it.
 */
export class GroupOwners {
  /** Ordered from the least to the most recently delivered group. */
  readonly #byGroup = new Map<number, Owner>();
  readonly #byClient = new Map<string, Owner>();

  get size(): number {
    return this.#byGroup.size;
  }

  get clientIds(): string[] {
    return [...this.#byClient.keys()];
  }

  ownerOf(messageGroup: number): string | undefined {
    return this.#byGroup.get(messageGroup)?.clientId;
  }

  assign(messageGroup: number, clientId: string): void {
    this.close(messageGroup);
    const owner = this.#byClient.get(clientId) ?? { clientId, groups: new Set<number>() };
    owner.groups.add(messageGroup);
    this.#byClient.set(clientId, owner);
    this.#byGroup.set(messageGroup, owner);
  }

  close(messageGroup: number): void {
    const owner = this.#byGroup.get(messageGroup);
    this.#byGroup.delete(messageGroup);
    owner?.groups.delete(messageGroup);
    if (owner?.groups.size === 0) this.#byClient.delete(owner.clientId);
  }

  removeClient(clientId: string): void {
    for (const messageGroup of this.#byClient.get(clientId)?.groups ?? []) this.close(messageGroup);
  }

  evictExcess(): void {
    for (const oldest of this.#byGroup.keys()) {
      if (this.size <= leaseLimits.ownedGroups) return;
      this.close(oldest);
    }
  }

  /** Numbers the owners in the order of their first group, and writes each client id only once. */
  write(writer: Writer): void {
    const numbers = new Map<Owner, number>();
    writer.varint(this.size);
    for (const [messageGroup, owner] of this.#byGroup) {
      writer.varint(messageGroup).varint(numbers.get(owner) ?? numbers.size);
      if (numbers.has(owner)) continue;
      numbers.set(owner, numbers.size);
      writer.string(owner.clientId);
    }
  }

  static read(reader: Reader): GroupOwners {
    const owners = new GroupOwners();
    const clientIds: string[] = [];
    for (let count = reader.count(2); count > 0; count--) {
      const [messageGroup, number] = [reader.varint(), reader.varint()];
      owners.assign(messageGroup, (clientIds[number] ??= reader.string()));
    }
    return owners;
  }
}
