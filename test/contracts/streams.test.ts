import { credentials, type ServerDuplexStream } from '@grpc/grpc-js';
import { Choices } from '../../chaos/sim/choices.ts';
import { EventLoop, Incarnation } from '../../chaos/sim/event-loop.ts';
import { SimNetwork } from '../../chaos/sim/platform/sim-network.ts';
import { SimStreams } from '../../chaos/sim/platform/sim-streams.ts';
import { acceptGrpc, forwardMethod, systemPlatform } from '../../src/gateway/forward/grpc-streams.ts';
import type { AcceptedStream, Channel, StreamEvents } from '../../src/gateway/forward/streams.ts';
import { GrpcServer } from '../../src/net/grpc-server.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { passUntil, waitUntil } from './support/drive.ts';
import { streamsContract, type StreamsUnderTest } from './streams.ts';

const rejectStream = (): StreamEvents => {
  throw new Error('the test accepts no stream');
};

streamsContract('machine', async () => {
  const opened: Channel[] = [];
  const server = await GrpcServer.listen('127.0.0.1:0', [
    {
      definition: { Stream: forwardMethod },
      implementation: {
        Stream: (call: ServerDuplexStream<Buffer, Buffer>) =>
          acceptGrpc(call, (stream) => under.accept(stream)),
      },
    },
  ]);
  const under: StreamsUnderTest = {
    dial(address) {
      const channel = systemPlatform(systemClock, credentials.createInsecure()).dial(address);
      opened.push(channel);
      return channel;
    },
    address: `127.0.0.1:${server.port}`,
    unusedAddress: '127.0.0.1:1',
    accept: rejectStream,
    kill: () => void server.close(0),
    until: waitUntil,
    async [Symbol.asyncDispose]() {
      for (const channel of opened) channel.close();
      await server.close(0);
    },
  };
  return under;
});

/** Each check uses a new seed, so that its streams get different buffer limits. */
let seed = 1;

streamsContract('simulated', async () => {
  const loop = new EventLoop();
  const choices = new Choices(seed++);
  const streams = new SimStreams(loop, new SimNetwork(loop, choices), choices);
  const incarnations = { a: new Incarnation(), b: new Incarnation() };
  streams.listen('b', incarnations.b, (stream: AcceptedStream) => under.accept(stream));
  const under: StreamsUnderTest = {
    dial: streams.dialFrom('a', incarnations.a),
    address: 'b:1',
    unusedAddress: 'c:1',
    accept: rejectStream,
    kill() {
      incarnations.b.alive = false;
      streams.died(incarnations.b, 'b');
    },
    until: async (condition, what) => passUntil(loop, condition, what),
    [Symbol.asyncDispose]: async () => undefined,
  };
  return under;
});
