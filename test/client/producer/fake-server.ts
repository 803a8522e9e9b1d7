import { Metadata, Server, type ServerDuplexStream } from '@grpc/grpc-js';
import type { ExecutionContext } from 'ava';
import { connect, type ConnectOptions, type Flotilla } from '../../../src/client/index.ts';
import { createProduceService } from '../../../src/fronts/native/produce/produce.ts';
import { messageView } from '../../../src/model/message/message-record.ts';
import { isPack } from '../../../src/model/message/pack/layout.ts';
import type { TopicType } from '../../../src/model/topics.ts';
import { PackedRecords } from '../../../src/store/messages/packed-records.ts';
import { FakeLeader } from '../../gateway/forward/fake-leader.ts';
import { FakeView, groupInfo, topic } from '../../gateway/forward/harness.ts';
import { bodyOf } from '../../store/support.ts';
import { listenLocally } from '../../support/listen-locally.ts';
import { Gateway } from '../../../src/gateway/gateway.ts';

/** A broker's produce service, backed by an in-memory leader. */
export interface FakeServer {
  readonly leader: FakeLeader;
  readonly address: string;
  /** For each received frame, whether the client declared that no earlier attempt can have stored it. */
  readonly firstAttempts: readonly boolean[];
  /** Makes the server report this leader address to clients from now on. */
  reportLeader(address: string): void;
  /** Breaks its connections, and takes no new ones. */
  stop(): void;
}

export async function fakeServer(
  t: ExecutionContext,
  {
    type = 'NORMAL',
    takesPacks = true,
    topics = ['t'],
  }: { type?: TopicType; takesPacks?: boolean; topics?: string[] } = {},
): Promise<FakeServer> {
  const leader = new FakeLeader();
  for (const name of topics) leader.topics.set(name, { ...topic(name), type });
  const group = { ...groupInfo([], undefined), leader: 'a', topics: new Map(leader.topics) };
  const view = new FakeView([group]);
  const router = view.router({ localLeader: () => leader });
  const firstAttempts: boolean[] = [];
  const forward = router.call.bind(router);
  router.call = (operation, request, limits) => {
    firstAttempts.push(limits.isFirstAttempt === true);
    return forward(operation, request, limits);
  };
  const { definition, implementation } = createProduceService(new Gateway({ backend: router }));
  const { Stream: serve } = implementation;
  const server = new Server();
  const silent = (call: ServerDuplexStream<Buffer, Buffer>): void => {
    const send = call.sendMetadata.bind(call);
    call.sendMetadata = () => send(new Metadata());
    if (typeof serve === 'function') Reflect.apply(serve, undefined, [call]);
  };
  server.addService(definition, takesPacks ? implementation : { Stream: silent });
  const port = await listenLocally(server);
  const stop = (): void => server.forceShutdown();
  t.teardown(async () => {
    stop();
    await router[Symbol.asyncDispose]();
  });
  const reportLeader = (address: string): void => {
    view.set({
      ...group,
      brokers: [{ name: 'a', clientAddress: address, peerAddress: address, live: true }],
    });
  };
  return { leader, address: `127.0.0.1:${port}`, firstAttempts, reportLeader, stop };
}

/** Decodes the stored bodies, in order. A search of the raw records would also match the random bytes of their hashes. */
export function storedBodies({ leader }: FakeServer): string[] {
  return leader.sends.flatMap(({ records }) => {
    if (isPack(records)) {
      const pack = new PackedRecords(records);
      return Array.from({ length: pack.count }, (_, index) => bodyOf(pack.record(index)));
    }
    const bodies: string[] = [];
    for (let at = 0; at < records.length; at += messageView.bytes(records, at))
      bodies.push(bodyOf(records.subarray(at)));
    return bodies;
  });
}

/** A client that is connected to the servers; it ends with the test. */
export async function clientOf(
  t: ExecutionContext,
  servers: readonly FakeServer[],
  options: ConnectOptions = {},
): Promise<Flotilla> {
  const client = await connect({ addresses: servers.map(({ address }) => address), ...options });
  t.teardown(() => client.close({ drainMs: 0 }));
  return client;
}
