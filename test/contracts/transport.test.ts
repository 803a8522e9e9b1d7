import { Choices } from '../../chaos/sim/choices.ts';
import { EventLoop } from '../../chaos/sim/event-loop.ts';
import { SimNetwork } from '../../chaos/sim/platform/sim-network.ts';
import { SimTransport, type Wiring } from '../../chaos/sim/platform/sim-transport.ts';
import { GrpcServer } from '../../src/net/grpc-server.ts';
import { GrpcTransport } from '../../src/raft/driver/transport/grpc-transport.ts';
import { freePort } from '../support/free-port.ts';
import { drive, passUntil, waitUntil } from './support/drive.ts';
import { transportContract } from './transport.ts';

const onMachine =
  (usesLanes: boolean): Parameters<typeof transportContract>[1] =>
  async () => {
    const addresses = { a: `127.0.0.1:${await freePort()}`, b: `127.0.0.1:${await freePort()}` };
    const members = (['a', 'b'] as const).map((id) => {
      return { id, role: 'voter' as const, diskId: undefined, address: addresses[id] };
    });
    const make = (nodeId: 'a' | 'b'): GrpcTransport => {
      const self = {
        clusterId: 'c',
        groupId: 'g',
        nodeId,
        diskId: `disk-${nodeId}`,
        address: addresses[nodeId],
      };
      const transport = new GrpcTransport({ self, addresses: new Map(), usesLanes });
      transport.setMembers(members);
      return transport;
    };
    const [a, b] = [make('a'), make('b')];
    const servers = [
      await GrpcServer.listen(addresses.a, [a.service()]),
      await GrpcServer.listen(addresses.b, [b.service()]),
    ];
    return {
      a,
      b,
      until: waitUntil,
      settle: async (promise) => promise,
      async [Symbol.asyncDispose]() {
        for (const resource of [a, b, ...servers]) await resource[Symbol.asyncDispose]();
      },
    };
  };

transportContract('gRPC', onMachine(false));
transportContract('lanes', onMachine(true));

transportContract('simulated', async () => {
  const loop = new EventLoop();
  const transports = new Map<string, SimTransport>();
  const wiring: Wiring = {
    network: new SimNetwork(loop, new Choices(1)),
    endpoint: (node) => transports.get(node),
    run: (node, task) => {
      const endpoint = transports.get(node);
      loop.touch();
      if (endpoint !== undefined) task(endpoint);
    },
    onSend: () => undefined,
    after: (ms, run) => void loop.schedule(ms * 1000, undefined, run),
  };
  const make = (id: string): SimTransport => {
    const transport = new SimTransport({ id, diskId: `disk-${id}`, address: `${id}:1`, format: 1 }, wiring);
    transport.setMembers(
      ['a', 'b'].map((name) => ({ id: name, role: 'voter', diskId: undefined, address: `${name}:1` })),
    );
    transports.set(id, transport);
    return transport;
  };
  return {
    a: make('a'),
    b: make('b'),
    until: async (condition, what) => passUntil(loop, condition, what),
    settle: async (promise) => drive(loop, promise),
    [Symbol.asyncDispose]: async () => undefined,
  };
});
