import { type ChannelCredentials, credentials, status } from '@grpc/grpc-js';
import { allocateSlab, unpin } from '../../../bytes/slabs.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { ConnectionObserver } from '../../../net/connection-log.ts';
import type { LaneService } from '../../../net/lane/lane-server.ts';
import { receiveInSlabs } from '../../../net/slab-decoder.ts';
import type { ServerStream } from '../../../net/streams.ts';
import { decodeFrame, rawMethod } from '../../../proto/frame.ts';
import { PieceJoiner } from '../../../proto/pieces.ts';
import { systemClock } from '../../../runtime/clock.ts';
import type { Append, Member, Message, NodeId } from '../../core/types.ts';
import { AddressBook, type Found } from './address-book.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import { advertisedFormats, type AdvertisedFormats } from '../../../proto/format-headers.ts';
import { FetchClient } from './fetch-client.ts';
import { fetchService } from './fetch-service.ts';
import { GrowingWindow } from './growing-window.ts';
import {
  acceptLink,
  responseMetadata,
  echo,
  type LinkName,
  raftPath,
  type TransportIdentity,
} from './link.ts';
import { PeerLink, type PeerLinkOptions } from './peer-link.ts';
import type { BatchInfo } from '../raft-log.ts';
import type { FetchRequest, Transport, TransportEvents } from './transport.ts';
import { encodeRaftMessage, type LinkIdentity, decodeRaftMessage } from './wire.ts';

/**
 * The buffer and liveness limits of the two streams to each peer. A stream drops new frames while it buffers more than
 * `bufferedBytesMax`. The Append stream has higher limits, because it must buffer all unacknowledged appends, and its frames can
 * be several MiB.
 */
const limits: Readonly<
  Record<LinkName, Pick<PeerLinkOptions, 'bufferedBytesMax' | 'echoEveryMs' | 'silentTurnsMax'>>
> = {
  Append: { bufferedBytesMax: 32 << 20, echoEveryMs: 1000, silentTurnsMax: 10 },
  Control: { bufferedBytesMax: 64 << 10, echoEveryMs: 1000, silentTurnsMax: 3 },
};

interface GrpcTransportOptions {
  readonly self: TransportIdentity;
  /** The host:port of each member according to the configuration file. */
  readonly addresses: ReadonlyMap<NodeId, string>;
  /** The credentials for connections to peers. @default plaintext */
  readonly credentials?: ChannelCredentials | undefined;
  readonly connections?: ConnectionObserver | undefined;
  /** Whether the two streams use lanes to peers that also have this option. @default false */
  readonly usesLanes?: boolean;
}

interface PeerLinks {
  /**
   * Whether this broker advertises its address to the peer. With that address, the peer can respond even if its own Raft
   * configuration does not list this broker yet.
   */
  readonly announced: boolean;
  readonly append: PeerLink;
  readonly control: PeerLink;
  readonly bulk: FetchClient;
  /** The last append with entries that was sent to the peer. It is kept to recognize a retransmission. */
  lastAppend: Append | undefined;
}

/**
 * Transports Raft messages over gRPC or lanes. Each node opens two outgoing streams to each peer, and responses arrive on the streams that
 * the peer opens. Bulk data is fetched with unary calls on a third connection.
 */
export class GrpcTransport implements Transport {
  readonly #self: TransportIdentity;
  readonly #credentials: ChannelCredentials;
  readonly #connections: ConnectionObserver | undefined;
  readonly #usesLanes: boolean;
  readonly #book: AddressBook;
  readonly #links = new Map<NodeId, PeerLinks>();
  readonly #disks = new Map<NodeId, string>();
  readonly #formats = new Map<NodeId, AdvertisedFormats>();
  readonly #inbound = new Set<ServerStream>();
  #events: TransportEvents | undefined;
  #closed = false;
  /** The data format of the broker group. */
  #format: number = dataFormats.first;

  constructor(options: GrpcTransportOptions) {
    this.#self = options.self;
    this.#credentials = options.credentials ?? credentials.createInsecure();
    this.#connections = options.connections;
    this.#usesLanes = options.usesLanes ?? false;
    this.#book = new AddressBook(options.self.nodeId, options.addresses);
  }

  start(events: TransportEvents): void {
    this.#events = events;
    this.#redial();
  }

  setMembers(members: readonly Member[], format: number = dataFormats.first): void {
    this.#format = format;
    for (const call of this.#inbound)
      if (advertisedFormats(call.metadata).known < format)
        refuse(call, 'the group uses a newer data format now');
    for (const peer of this.#book.setMembers(members)) this.#drop(peer);
    this.#redial();
  }

  /**
   * Stores the broker addresses (host:port) that a NameServer lists. This broker needs them to reach a member that has not
   * connected to it and is missing from its configuration file.
   */
  setListed(addresses: ReadonlyMap<NodeId, string>): void {
    this.#book.setListed(addresses);
    this.#redial();
  }

  send(message: Message, batches: readonly BatchInfo[]): void {
    const links = this.#links.get(message.to);
    if (links === undefined) return;
    if (message.kind === 'append') this.#sendAppend(links, message, batches);
    else if (links.control.open) links.control.send(payloadOf(message, batches));
  }

  /**
   * Sends an append to a peer. A retransmission is skipped if the original is still in flight on a slow link. Either the original
   * arrives or the stream breaks, so a duplicate would only delay later messages.
   */
  #sendAppend(links: PeerLinks, message: Append, batches: readonly BatchInfo[]): void {
    if (!links.append.open) return;
    if (isResend(message, links.lastAppend) && !links.append.checkArrival()) return;
    const taken = links.append.send(payloadOf(message, batches));
    if (message.runs.length > 0) links.lastAppend = taken ? message : undefined;
  }

  resetLinks(peer: NodeId): void {
    const links = this.#links.get(peer);
    links?.append.reset();
    links?.control.reset();
  }

  deliveredPieces(peer: NodeId): number {
    return this.#links.get(peer)?.append.deliveredPieces ?? 0;
  }

  async fetch(peer: NodeId, request: FetchRequest, signal: AbortSignal): Promise<Buffer> {
    const links = this.#closed ? undefined : this.#links.get(peer);
    if (links === undefined) throw new FlotillaError('UNREACHABLE', `no link to ${peer}`);
    return links.bulk.fetch(request, signal);
  }

  diskOf(peer: NodeId): string | undefined {
    return this.#disks.get(peer);
  }

  found(peer: NodeId): Found | undefined {
    return this.#book.found(peer);
  }

  /** Returns the host:port addresses at which a member may accept Raft connections, the most likely first. */
  placesOf(peer: NodeId): readonly string[] {
    return this.#book.places(peer);
  }

  clientAddressOf(peer: NodeId): string | undefined {
    return this.#book.clientAddressOf(peer);
  }

  formatsOf(peer: NodeId): AdvertisedFormats | undefined {
    return this.#formats.get(peer);
  }

  linkedPeers(): readonly NodeId[] {
    return [...this.#links.keys()];
  }

  reachable(peer: NodeId): boolean {
    return this.#links.get(peer)?.control.open ?? false;
  }

  /** Returns the peers to which this broker sends both streams on lanes. */
  peersOnLanes(): readonly NodeId[] {
    return [...this.#links].flatMap(([id, { append, control }]) =>
      append.isLane && control.isLane ? id : [],
    );
  }

  /** Returns the gRPC service to register on the peer port. */
  service(): LaneService {
    const streams = { requestStream: true, responseStream: true };
    const accept = (call: ServerStream): void => this.#accept(call);
    return {
      lanes: this.#usesLanes ? Object.keys(limits) : [],
      definition: {
        Append: rawMethod(raftPath('Append'), streams),
        Control: rawMethod(raftPath('Control'), streams),
        Fetch: rawMethod(raftPath('Fetch'), { requestStream: false, responseStream: false }),
      },
      implementation: {
        Append: accept,
        Control: accept,
        Fetch: fetchService(this.#self, () => (this.#closed ? undefined : this.#events)),
      },
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed = true;
    for (const peer of this.#links.keys()) this.#drop(peer);
    for (const call of this.#inbound) call.end();
    this.#inbound.clear();
    return Promise.resolve();
  }

  /** Opens connections to the peers that the address book lists, and closes the connections to peers that it no longer lists. */
  #redial(): void {
    if (this.#events === undefined || this.#closed) return;
    const { peers } = this.#book;
    for (const peer of this.#links.keys()) if (!peers.has(peer)) this.#drop(peer);
    for (const peer of peers) this.#follow(peer);
  }

  #follow(peer: NodeId): void {
    const links = this.#links.get(peer);
    const announced = this.#book.isMember(peer);
    const places = this.#book.places(peer);
    const fits = [links?.append, links?.control].every((link) => places.includes(link?.address ?? ''));
    if (links?.announced === announced && fits) return;
    if (links !== undefined) this.#drop(peer);
    if (places.length === 0) return;
    // Open the Append link first, because a peer counts as reachable as soon as the Control link is open.
    const append = this.#open(peer, 'Append');
    const control = this.#open(peer, 'Control');
    this.#links.set(peer, {
      announced,
      append,
      control,
      bulk: new FetchClient({
        self: this.#self,
        peer,
        address: () => control.address,
        credentials: this.#credentials,
      }),
      lastAppend: undefined,
    });
  }

  /** Closes the links to a peer and discards its disk id, because the next broker with this name may have a different disk. */
  #drop(peer: NodeId): void {
    const links = this.#links.get(peer);
    this.#links.delete(peer);
    this.#disks.delete(peer);
    this.#formats.delete(peer);
    links?.append.close();
    links?.control.close();
    links?.bulk.close();
  }

  #open(peer: NodeId, name: LinkName): PeerLink {
    const self = this.#book.isMember(peer) ? this.#self : { ...this.#self, address: '' };
    const places = (): readonly string[] => this.#book.places(peer);
    return new PeerLink(
      {
        self,
        peer,
        places,
        credentials: this.#credentials,
        connections: this.#connections,
        format: () => this.#format,
        name,
        wantsLane: this.#usesLanes,
        ...limits[name],
      },
      {
        opened: ({ formats, ...responder }, address) => {
          this.#disks.set(peer, responder.diskId);
          this.#formats.set(peer, formats);
          return this.#book.reached(peer, { ...responder, address });
        },
        broken: () => this.#events?.unreachable(peer),
        refused: () => this.#events?.gone(peer),
      },
    );
  }

  #accept(call: ServerStream): void {
    const self = this.#self;
    const sender = acceptLink(self, call.metadata, this.#format);
    const events = this.#events;
    if (!sender.ok || events === undefined || this.#closed) {
      call.on('error', () => undefined);
      if (sender.ok) call.emit('error', notYet);
      else refuse(call, sender.reason);
      return;
    }
    const { from, caller } = sender;
    const link: LinkIdentity = { from, fromDiskId: caller.diskId, to: self.nodeId };
    this.#inbound.add(call);
    this.#book.streamOpened(from, caller);
    this.#redial();
    const links = this.#links.get(from);
    for (const outgoing of [links?.append, links?.control]) outgoing?.peerConnected();
    this.#disks.set(from, caller.diskId);
    call.sendMetadata(responseMetadata(self));
    const ended = (): void => {
      if (!this.#inbound.delete(call)) return;
      this.#book.streamClosed(from, caller);
      this.#redial();
    };
    const pieces = new PieceJoiner(allocateSlab);
    const window = new GrowingWindow(call, systemClock);
    receiveInSlabs(call, (bytes) => {
      window.received(bytes.length);
      try {
        const whole = pieces.join(bytes);
        if (whole === undefined || whole.length === 0) {
          call.write(echo);
          return;
        }
        const { message, frame } = decodeRaftMessage(decodeFrame(whole), link);
        events.message(message, frame);
        if (whole !== bytes) unpin(whole);
      } catch {
        // Nothing after a damaged frame can be trusted, so end the stream. The peer reconnects and resends what was lost.
        call.emit('error', { code: status.INVALID_ARGUMENT, details: 'malformed raft frame' });
      }
    });
    call.on('error', ended);
    call.on('cancelled', ended);
    call.on('end', () => {
      ended();
      call.end();
    });
  }
}

function payloadOf(message: Message, batches: readonly BatchInfo[]): Buffer[] {
  return [encodeRaftMessage(message), ...batches.map((batch) => batch.data)];
}

const notYet = { code: status.UNAVAILABLE, details: 'replication has not started on this broker yet' };

function refuse(call: ServerStream, details: string): void {
  call.emit('error', { code: status.FAILED_PRECONDITION, details });
}

/**
 * Whether an append is a retransmission, which means that it starts at the same entry as the previous append in the same term. A
 * retransmission may contain more entries than the original.
 */
function isResend({ runs, prevIndex, term }: Append, last: Append | undefined): boolean {
  return runs.length > 0 && prevIndex === last?.prevIndex && term === last.term;
}
