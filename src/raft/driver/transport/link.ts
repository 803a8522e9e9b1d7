import { crc32 } from 'node:zlib';
import { Metadata } from '@grpc/grpc-js';
import { offerPieces } from '../../../proto/pieces.ts';
import type { NodeId } from '../../core/types.ts';
import type { CallingPeer } from './address-book.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import {
  advertiseFormats,
  advertisedFormats,
  type AdvertisedFormats,
} from '../../../proto/format-headers.ts';

/**
 * The two streams to a peer. `Append` carries log entries, and `Control` carries all other Raft messages. Each has its own
 * connection, so that a large append never delays a vote or a heartbeat.
 */
export type LinkName = 'Append' | 'Control';

/** The empty message with which a broker checks that a Raft stream is alive. The receiver sends it back. */
export const echo: Buffer = Buffer.alloc(0);

export interface TransportIdentity {
  readonly clusterId: string;
  readonly groupId: string;
  readonly nodeId: NodeId;
  readonly diskId: string;
  /** The host:port at which peers can connect to this broker, or '' to advertise no address. */
  readonly address: string;
  /** The host:port at which clients can connect to this broker, or undefined to advertise no client address. */
  readonly clientAddress?: string | undefined;
  /** The data format of this broker's data directory. @default the first format */
  readonly format?: number;
  /** The site that this broker reports to its peers. @default none */
  readonly site?: string | undefined;
}

export function raftPath(name: LinkName | 'Fetch'): string {
  return `/flotilla.v1.RaftTransport/${name}`;
}

const openerKeys = [
  'flotilla-cluster',
  'flotilla-group',
  'flotilla-from',
  'flotilla-disk-id',
  'flotilla-to',
  'flotilla-address',
] as const;
const responseKeys = ['flotilla-disk-id'] as const;
const checkKey = 'flotilla-crc32';
/**
 * The client address has a separate checksum header. Including the address in the main checksum would break compatibility with
 * brokers of version 0.1.0, which neither send nor check a client address.
 */
const clientKeys = ['flotilla-client-address'] as const;
const clientCheckKey = 'flotilla-client-crc32';
const siteKeys = ['flotilla-site'] as const;
const siteCheckKey = 'flotilla-site-crc32';

function only(metadata: Metadata, key: string): string {
  const value = metadata.get(key)[0];
  return typeof value === 'string' ? value : '';
}

/**
 * Computes a checksum of the given headers, because TCP checksums miss some corruption. A peer identifies itself only once per
 * stream, so a corrupted name would affect every message on that stream.
 */
function checkOf(metadata: Metadata, keys: readonly string[]): string {
  return String(crc32(keys.map((key) => only(metadata, key)).join('\n')));
}

/**
 * Builds the gRPC request headers for a call to a peer. They identify the sender and the intended receiver, and the receiver
 * checks both (R0).
 */
export function linkMetadata(self: TransportIdentity, peer: NodeId): Metadata {
  const metadata = new Metadata();
  metadata.set('flotilla-cluster', self.clusterId);
  metadata.set('flotilla-group', self.groupId);
  metadata.set('flotilla-from', self.nodeId);
  metadata.set('flotilla-disk-id', self.diskId);
  metadata.set('flotilla-to', peer);
  metadata.set('flotilla-address', self.address);
  metadata.set(checkKey, checkOf(metadata, openerKeys));
  advertiseFormats(metadata, self.format ?? dataFormats.first);
  if (self.clientAddress !== undefined) {
    metadata.set('flotilla-client-address', self.clientAddress);
    metadata.set(clientCheckKey, checkOf(metadata, clientKeys));
  }
  return metadata;
}

/** Builds the gRPC response headers with which this broker accepts a peer's stream. They include its disk id, site and data formats. */
export function responseMetadata(self: TransportIdentity): Metadata {
  const metadata = new Metadata();
  metadata.set('flotilla-disk-id', self.diskId);
  metadata.set(checkKey, checkOf(metadata, responseKeys));
  advertiseFormats(metadata, self.format ?? dataFormats.first);
  if (self.site !== undefined) {
    metadata.set('flotilla-site', self.site);
    metadata.set(siteCheckKey, checkOf(metadata, siteKeys));
  }
  offerPieces(metadata);
  return metadata;
}

/** The disk id, site and data formats that a peer reported when it accepted a stream from this broker. */
export interface Responder {
  readonly diskId: string;
  readonly formats: AdvertisedFormats;
  readonly site?: string;
}

/** Reads a peer's response headers. Returns undefined if they were corrupted in transit. */
export function readResponse(response: Metadata): Responder | undefined {
  if (only(response, checkKey) !== checkOf(response, responseKeys)) return undefined;
  const responder = { diskId: only(response, 'flotilla-disk-id'), formats: advertisedFormats(response) };
  const [site, siteCheck] = [only(response, 'flotilla-site'), only(response, siteCheckKey)];
  if (site === '' && siteCheck === '') return responder;
  return siteCheck === checkOf(response, siteKeys) ? { ...responder, site } : undefined;
}

/**
 * Validates the request headers of an inbound stream.
 * @param format the data format of the broker group
 * @returns the sender's name, disk and addresses, or the reason for refusing the stream
 */
export function acceptLink(
  self: TransportIdentity,
  metadata: Metadata,
  format: number = dataFormats.first,
): { ok: true; from: NodeId; caller: CallingPeer } | { ok: false; reason: string } {
  const clientAddress = only(metadata, 'flotilla-client-address') || undefined;
  const isWhole =
    only(metadata, checkKey) === checkOf(metadata, openerKeys) &&
    (clientAddress === undefined || only(metadata, clientCheckKey) === checkOf(metadata, clientKeys));
  if (!isWhole) {
    return { ok: false, reason: 'the identity headers of the sender were corrupted in transit' };
  }
  const expected = {
    'flotilla-cluster': self.clusterId,
    'flotilla-group': self.groupId,
    'flotilla-to': self.nodeId,
  };
  for (const [key, value] of Object.entries(expected)) {
    if (only(metadata, key) !== value) {
      return { ok: false, reason: `${key} is "${only(metadata, key)}", but this broker expects "${value}"` };
    }
  }
  const { known } = advertisedFormats(metadata);
  if (known < format)
    return {
      ok: false,
      reason: `the group uses data format ${format}, but the sender only supports formats up to ${known}`,
    };
  const from = only(metadata, 'flotilla-from');
  const diskId = only(metadata, 'flotilla-disk-id');
  if (from === '' || diskId === '')
    return { ok: false, reason: 'the sender did not provide its name and disk id' };
  return { ok: true, from, caller: { diskId, address: only(metadata, 'flotilla-address'), clientAddress } };
}
