import test from 'ava';
import { credentials } from '@grpc/grpc-js';
import { openClient } from '../../src/net/channel.ts';
import type { DeliveredRun } from '../../src/proto/consume/responses.ts';
import { PackReader } from '../../src/model/message/pack/pack-reader.ts';
import { TestStream } from '../gateway/consume/stream.ts';
import { startInProcess } from '../support/in-process-cluster.ts';
import { within } from '../support/wait.ts';
import { makeLeader } from './leadership.ts';
import { PackLoad } from './pack-load.ts';

const packsPerRound = 60;

/** Returns the ids by which the load generator identifies its messages. */
function idsOf({ singles, pack }: DeliveredRun): string[] {
  const reader = pack === undefined ? undefined : new PackReader(pack);
  const messages =
    reader === undefined
      ? singles.map(({ message }) => message)
      : Array.from({ length: reader.count }, (_, index) => reader.message(index));
  return messages.map((message) => /p-\d+/u.exec(message.toString('latin1'))?.[0] ?? '');
}

test.serial(
  'a consume stream survives a failover: each message is acknowledged, and none is redelivered',
  async (t) => {
    t.timeout(300_000);
    const leader = 'broker-0';
    const cluster = await startInProcess({ brokers: 3, processes: [leader], segmentBytes: 16 << 20 });
    t.teardown(() => cluster.stop());
    await cluster.createTopic({ name: 'orders', queues: 4 });
    await makeLeader(cluster, leader);
    const address = cluster.brokers.find(({ name }) => name !== leader)?.clientAddress ?? '';
    const load = new PackLoad('orders');
    await load.send(address, packsPerRound);
    const client = openClient(address, credentials.createInsecure());
    t.teardown(() => client.close());
    using stream = TestStream.open(client, { leaseMs: 0 }, { messages: 300, bytes: 2 ** 30 });
    const acknowledged = new Set<string>();
    const redelivered: string[] = [];
    const consume = async (until: () => boolean): Promise<void> => {
      for (let at = 0; !until(); at += 1) {
        await within(60_000, () => stream.deliveries.length > at || until(), 'another delivery');
        const run = stream.deliveries[at];
        if (run === undefined) return;
        const ids = idsOf(run);
        let outcome = await stream.settle('acknowledge', run, { count: ids.length });
        while (outcome.kind === 'unknown')
          outcome = await stream.settle('acknowledge', run, { count: ids.length });
        if (outcome.kind !== 'done') throw new Error(outcome.message);
        for (const id of ids) {
          if (acknowledged.has(id)) redelivered.push(id);
          acknowledged.add(id);
        }
        stream.send({ credit: { messages: ids.length, bytes: 0 } });
      }
    };
    let sent = false;
    const consumed = consume(() => sent && acknowledged.size === load.acked.size);
    await within(60_000, () => acknowledged.size > 100, 'some are acknowledged');
    const killed = cluster.kill(leader);
    await load.send(address, packsPerRound);
    sent = true;
    await killed;
    await consumed;
    t.is(stream.end, undefined, 'the client noticed nothing');
    t.deepEqual([...acknowledged].toSorted(), [...load.acked].toSorted());
    t.deepEqual(redelivered, []);
  },
);
