import type { Member, NodeId } from '../../core/types.ts';

/**
 * The maximum number of inbound peers, members or not, whose advertised addresses this broker stores. The limit is small because
 * a broker group has few members.
 */
const callersMax = 16;

/** The disk id and addresses that a peer advertised when it opened a Raft stream to this broker. */
export interface CallingPeer {
  readonly diskId: string;
  /** The host:port of the peer's replication port, or '' if the peer does not want this broker to connect back. */
  readonly address: string;
  /** The host:port of the peer's client port, or undefined if the peer did not advertise one. */
  readonly clientAddress: string | undefined;
}

/** The address at which a member of the broker group was reached, and the disk id that the member presented there. */
export interface Found {
  readonly diskId: string;
  /** host:port */
  readonly address: string;
  /** The site that the member reported. @default the default site */
  readonly site?: string | undefined;
}

/**
 * Decides which peers this broker connects to, and at which addresses. The peers are the members of the latest Raft
 * configuration, plus any non-member that has a stream open to this broker. Non-members need responses in two cases. A newly
 * added broker may be missing from this broker's configuration, and a removed broker requests votes until it is notified of its
 * removal.
 *
 * A peer is identified by its disk id. An address is only a hint, so a peer may have several. A wrong address costs a connection
 * attempt but never affects a vote.
 *
 * The broker tries the address that the peer advertises, the one in its own `members` key, the one from a NameServer, the last
 * working one, and finally the one in the log. Until the log records a peer's disk id, the broker uses only the address from
 * `cluster add`, or in a new broker group tries the advertised address last.
 */
export class AddressBook {
  readonly #self: NodeId;
  readonly #configured: ReadonlyMap<NodeId, string>;
  #members: ReadonlyMap<NodeId, Member> = new Map();
  #listed: ReadonlyMap<NodeId, string> = new Map();
  readonly #found = new Map<NodeId, Found>();
  readonly #callers = new Map<string, CallingPeer & { readonly peer: NodeId; readonly streams: number }>();
  readonly #clientAddresses = new Map<NodeId, string>();

  /** @param configured the host:port of each member according to this broker's configuration file */
  constructor(self: NodeId, configured: ReadonlyMap<NodeId, string>) {
    this.#self = self;
    this.#configured = configured;
  }

  /**
   * Updates the member list. Returns the ids of the previous members that were removed or now have a different disk, and discards
   * the addresses learned for them.
   */
  setMembers(members: readonly Member[]): readonly NodeId[] {
    const before = [...this.#members.values()];
    this.#members = new Map(
      members.filter(({ id }) => id !== this.#self).map((member) => [member.id, member]),
    );
    const gone = before.filter((member) => !this.#isUnchanged(member)).map(({ id }) => id);
    for (const peer of gone) {
      this.#found.delete(peer);
      this.#clientAddresses.delete(peer);
    }
    return gone;
  }

  /** Stores the host:port that a NameServer lists for each broker, as one more address to try. */
  setListed(addresses: ReadonlyMap<NodeId, string>): void {
    this.#listed = addresses;
  }

  /** Records that a peer opened a stream to this broker, so that this broker can connect back at the peer's advertised address. */
  streamOpened(peer: NodeId, caller: CallingPeer): void {
    const { address, diskId } = caller;
    if (address === '' || peer === this.#self) return;
    const key = keyOf(peer, diskId);
    const known = this.#callers.get(key);
    if (known === undefined && this.#callers.size >= callersMax) return;
    this.#callers.set(key, { ...caller, peer, streams: (known?.streams ?? 0) + 1 });
  }

  /** Records that a peer's stream to us ended. */
  streamClosed(peer: NodeId, { address, diskId }: CallingPeer): void {
    const key = keyOf(peer, diskId);
    const known = this.#callers.get(key);
    if (address === '' || known === undefined) return;
    if (known.streams > 1) {
      this.#callers.set(key, { ...known, streams: known.streams - 1 });
      return;
    }
    const clientAddress = this.clientAddressOf(peer);
    if (this.isMember(peer) && clientAddress !== undefined) this.#clientAddresses.set(peer, clientAddress);
    this.#callers.delete(key);
  }

  /**
   * Records that a peer responded at an address. Returns false, and records nothing, if the Raft configuration lists a different
   * disk id for that peer.
   */
  reached(peer: NodeId, found: Found): boolean {
    if (!this.isSeatOf(peer, found.diskId)) return false;
    if (this.isMember(peer)) this.#found.set(peer, found);
    return true;
  }

  get peers(): ReadonlySet<NodeId> {
    return new Set([...this.#members.keys(), ...[...this.#callers.values()].map(({ peer }) => peer)]);
  }

  /**
   * Whether the peer is a member of the broker group. A broker advertises its address only to members. If it also advertised to
   * non-members, two brokers that do not list each other would keep connecting back to each other permanently.
   */
  isMember(peer: NodeId): boolean {
    return this.#members.has(peer);
  }

  /** Returns the candidate addresses of the peer, the most likely first. */
  places(peer: NodeId): readonly string[] {
    const logged = this.#members.get(peer)?.address;
    if (this.#isNew(peer) && logged !== undefined) return [logged];
    const advertised = this.#callerFor(peer)?.address;
    const known = [
      ...(this.isMember(peer) ? [this.#configured.get(peer), this.#listed.get(peer)] : []),
      this.#found.get(peer)?.address,
      logged,
    ];
    // If the configuration has no disk id for the member, an inbound stream could come from an unrelated broker with the same
    // name. The address advertised on that stream is therefore tried last.
    const isProven = this.#members.get(peer)?.diskId !== undefined;
    const places = isProven ? [advertised, ...known] : [...known, advertised];
    return [...new Set(places.filter((place) => place !== undefined))];
  }

  /** Returns where the member was last reached, or undefined if it has not been reached yet. */
  found(peer: NodeId): Found | undefined {
    return this.#found.get(peer);
  }

  /** Returns the client host:port that the peer advertised, or undefined if it has not advertised one yet. */
  clientAddressOf(peer: NodeId): string | undefined {
    return this.#callerFor(peer)?.clientAddress ?? this.#clientAddresses.get(peer);
  }

  /** Whether `diskId` is the disk that the Raft configuration lists for this peer. Any disk id matches if none is listed yet. */
  isSeatOf(peer: NodeId, diskId: string): boolean {
    const bound = this.#members.get(peer)?.diskId;
    return bound === undefined || bound === diskId;
  }

  #callerFor(peer: NodeId): CallingPeer | undefined {
    const callers = [...this.#callers.values()];
    return callers.findLast((caller) => caller.peer === peer && this.isSeatOf(peer, caller.diskId));
  }

  #isUnchanged({ id, diskId }: Member): boolean {
    const now = this.#members.get(id);
    if (now === undefined) return false;
    if (diskId !== undefined) return now.diskId === diskId;
    const found = this.#found.get(id);
    return found === undefined || this.isSeatOf(id, found.diskId);
  }

  /**
   * Whether the member was just added and has no recorded disk id yet. A new member is contacted only at the address that it was
   * added with, because other addresses may belong to an earlier broker with the same name that is still running.
   */
  #isNew(peer: NodeId): boolean {
    const member = this.#members.get(peer);
    return member?.role === 'learner' && member.diskId === undefined;
  }
}

function keyOf(peer: NodeId, diskId: string): string {
  return `${peer} ${diskId}`;
}
