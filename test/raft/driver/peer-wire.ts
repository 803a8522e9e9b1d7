import { credentials } from '@grpc/grpc-js';
import type { ExecutionContext } from 'ava';
import { waitFor } from '../../../chaos/host/wait.ts';
import { GrpcServer } from '../../../src/net/grpc-server.ts';
import { toIndex, toMillis, toTerm, type Append, type Message } from '../../../src/raft/core/types.ts';
import type { BatchInfo } from '../../../src/raft/driver/raft-log.ts';
import type { FetchTarget } from '../../../src/raft/driver/transport/fetch-client.ts';
import { GrpcTransport } from '../../../src/raft/driver/transport/grpc-transport.ts';
import { PeerLink } from '../../../src/raft/driver/transport/peer-link.ts';
import type { TransportEvents } from '../../../src/raft/driver/transport/transport.ts';
import { encodeRaftMessage } from '../../../src/raft/driver/transport/wire.ts';
import type { Clock } from '../../../src/runtime/clock.ts';
import { Proxy } from '../../support/proxy.ts';

/** Longer with the Huffman code of HTTP/2 than without, hence readable on the wire. */
export const disk = (node: string): string => `{{{{{{{{${node}`;
const identity = (nodeId: string): ConstructorParameters<typeof GrpcTransport>[0]['self'] => ({
  clusterId: 'c',
  groupId: 'g',
  nodeId,
  diskId: disk(nodeId),
  address: '',
});

export const heartbeat: Message = {
  kind: 'heartbeat',
  from: 'a',
  to: 'b',
  fromDiskId: disk('a'),
  term: toTerm(3),
  commit: toIndex(7),
  confirmed: undefined,
  readId: 1,
  sentAt: toMillis(99),
};

export interface Wire {
  readonly proxy: Proxy;
  readonly b: GrpcTransport;
  /** What b received. */
  readonly received: Message[];
  readonly usesLanes: boolean;
}

/** A peer b behind a wire. */
export async function wire(t: ExecutionContext, usesLanes = false): Promise<Wire> {
  const received: Message[] = [];
  const events: TransportEvents = {
    message: (message) => received.push(message),
    unreachable: () => undefined,
    gone: () => undefined,
    fetch: async (_from, { bytes }) => Buffer.alloc(bytes, 'fetched'),
  };
  const b = new GrpcTransport({ self: identity('b'), addresses: new Map(), usesLanes });
  b.start(events);
  const server = await GrpcServer.listen('127.0.0.1:0', [b.service()]);
  const proxy = await Proxy.listen(`127.0.0.1:${server.port}`);
  t.teardown(async () => {
    for (const resource of [proxy, b, server]) await resource[Symbol.asyncDispose]();
  });
  return { proxy, b, received, usesLanes };
}

/** A node that connects to b through the wire. */
export function caller(t: ExecutionContext, { proxy, usesLanes }: Wire): GrpcTransport {
  const a = new GrpcTransport({ self: identity('a'), addresses: new Map([['b', proxy.address]]), usesLanes });
  a.setMembers([{ id: 'b', role: 'voter', diskId: undefined, address: undefined }]);
  a.start({
    message: () => undefined,
    unreachable: () => undefined,
    gone: () => undefined,
    fetch: async () => Buffer.alloc(0),
  });
  t.teardown(async () => a[Symbol.asyncDispose]());
  return a;
}

export async function until(t: ExecutionContext, what: string, condition: () => boolean): Promise<void> {
  await t.notThrowsAsync(
    waitFor(what, async () => (condition() ? true : undefined), { timeoutMs: 30_000, everyMs: 20 }),
  );
}

export const append: Append = {
  kind: 'append',
  from: 'a',
  to: 'b',
  fromDiskId: disk('a'),
  term: toTerm(3),
  readId: 1,
  prevIndex: toIndex(0),
  prevTerm: toTerm(0),
  leaderCommit: toIndex(0),
  runs: [],
  configs: [],
};
/** The append with one entry of this size, as arguments of `Transport.send`. */
export function appendWithEntry(bytes: number): [Append, BatchInfo[]] {
  const entry: BatchInfo = {
    index: toIndex(1),
    term: append.term,
    kind: 'data',
    recordCount: 1,
    bytes,
    offset: 0,
    storeTimestampMs: 0,
    data: Buffer.alloc(bytes),
  };
  return [{ ...append, runs: [{ firstIndex: entry.index, count: 1, term: entry.term, bytes }] }, [entry]];
}

/** An append with the given number of entry bytes. */
export const appendPayload = (bytes: number): Buffer[] => [encodeRaftMessage(append), Buffer.alloc(bytes)];

export const peerAt = ({ address }: Proxy): FetchTarget & { places(): readonly string[] } => ({
  self: identity('a'),
  peer: 'b',
  address: () => address,
  places: () => [address],
  credentials: credentials.createInsecure(),
});

export function linkTo(
  t: ExecutionContext,
  { proxy, usesLanes }: Wire,
  bufferedBytesMax: number,
  clock?: Clock,
): { link: PeerLink; broken: () => number } {
  let broken = 0;
  const options = {
    name: 'Append',
    wantsLane: usesLanes,
    bufferedBytesMax,
    echoEveryMs: 200,
    silentTurnsMax: 2,
    format: () => 1,
  } as const;
  const events = { opened: () => true, broken: () => broken++, refused: () => undefined };
  const link = new PeerLink({ ...options, ...peerAt(proxy) }, events, clock);
  t.teardown(() => link.close());
  return { link, broken: () => broken };
}
