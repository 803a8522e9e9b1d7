import { within } from '../support/wait.ts';
import { readFileSync } from 'node:fs';
import test, { type ExecutionContext } from 'ava';
import { startInProcess, threeBrokers } from '../support/in-process-cluster.ts';
import { isLinux } from '../support/platform.ts';
import { MessageStamp, messageIdOf } from '../../chaos/client/messages.ts';
import { MessagingClient, type CallEnd } from '../../chaos/client/messaging-client.ts';
import { receiveRequest } from '../../chaos/client/requests.ts';
import type { SendResponse } from '../../chaos/client/responses.ts';
import { inParallel } from '../../src/lifecycle/in-parallel.ts';
import type { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { AdminClient } from '../../src/client/admin/admin-client.ts';
import { statusCode } from '../../src/fronts/rocketmq5/status.ts';

const mebibyte = 1 << 20;
/** The timeout of one call. Brokers respond sooner, but transferring 300 MiB takes time on a slow machine. */
const callMs = 120_000;

async function start(t: ExecutionContext, brokers: 1 | 3): Promise<LocalCluster> {
  const cluster = await startInProcess({ brokers, processes: threeBrokers, segmentBytes: 64 * mebibyte });
  t.teardown(async () => cluster.stop());
  return cluster;
}

function client(t: ExecutionContext, address: string): MessagingClient {
  const created = new MessagingClient(address, 'bounds');
  t.teardown(() => created[Symbol.dispose]());
  return created;
}

const linuxTest = isLinux ? test.serial : test.serial.skip;

/** Largest resident memory of the process since it started, MiB. */
function peakMiB(pid: number | undefined): number {
  const [, kibibytes = ''] = /VmHWM:\s+(\d+) kB/u.exec(readFileSync(`/proc/${pid}/status`, 'latin1')) ?? [];
  return Number(kibibytes) / 1024;
}

/** Returns the response code, or 0 if the transport failed. */
function codeOf(end: CallEnd<SendResponse>): number {
  return 'response' in end ? end.response.status.code : 0;
}

function brokerNamed(cluster: LocalCluster, name: string): LocalCluster['brokers'][number] {
  const found = cluster.brokers.find((broker) => broker.name === name);
  if (found === undefined) throw new Error(`no broker ${name}`);
  return found;
}

linuxTest(
  'a producer that is faster than the brokers is refused, memory stays bounded, and another topic has room',
  async (t) => {
    t.timeout(300_000);
    const cluster = await start(t, 3);
    await cluster.createTopic({ name: 'flood', queues: 4 });
    await cluster.createTopic({ name: 'calm', queues: 1 });
    const pids = cluster.brokers.map(({ pid }) => pid);
    const leader = brokerNamed(cluster, await cluster.leader());
    const bodyBytes = 512 * 1024;
    const stamp = new MessageStamp('flood', bodyBytes);
    const flood = client(t, leader.clientAddress);
    // Without followers the leader cannot commit, which simulates an infinitely slow disk.
    const followers = cluster.brokers.filter(({ name }) => name !== leader.name);
    for (const { name } of followers) await cluster.kill(name, 'SIGSTOP');
    const ends = Array.from({ length: 600 }, (_, i) =>
      flood.send(stamp.request([messageIdOf('m', i)]), callMs),
    );
    await Promise.race(ends);
    const wellBehaved = Array.from({ length: 8 }, (_, i) =>
      flood.send(new MessageStamp('calm', bodyBytes).request([messageIdOf('m', i)]), callMs),
    );
    for (const { name } of followers) await cluster.kill(name, 'SIGCONT');
    const codes = (await Promise.all(ends)).map(codeOf);
    t.deepEqual(new Set((await Promise.all(wellBehaved)).map(codeOf)), new Set([statusCode.OK]));
    t.true(
      codes.includes(statusCode.TOO_MANY_REQUESTS),
      `the surplus is refused: ${[...new Set(codes)].join(' ')}`,
    );
    await within(
      60_000,
      async () =>
        codeOf(await flood.send(stamp.request([messageIdOf('after', 0)]), callMs)) === statusCode.OK,
      'sends resume after the flood',
    );
    t.deepEqual(
      cluster.brokers.map(({ pid }) => pid),
      pids,
    );
    for (const { name, pid } of cluster.brokers) {
      t.true(peakMiB(pid) < 1024, `${name} used ${peakMiB(pid)} MiB`);
    }
  },
);

linuxTest(
  'a consumer that never acknowledges stops at the limit of leases and does not disturb other groups',
  async (t) => {
    t.timeout(300_000);
    const cluster = await start(t, 1);
    await cluster.createTopic({ name: 'hoard', queues: 1 });
    const [broker] = cluster.brokers;
    const messaging = client(t, broker?.clientAddress ?? '');
    const stamp = new MessageStamp('hoard', 64);
    const leaseLimit = 20_000;
    const extra = 512;
    for (let sent = 0; sent < leaseLimit + extra; sent += 128) {
      const ids = Array.from({ length: 128 }, (_, i) => messageIdOf('m', sent + i));
      t.is(codeOf(await messaging.send(stamp.request(ids), callMs)), statusCode.OK);
    }
    const receive = async (group: string, pollSeconds: number): Promise<{ code: number; count: number }> => {
      const end = await messaging.receive(
        receiveRequest({
          group,
          topic: 'hoard',
          queueId: 0,
          broker: 'g0',
          batchSize: 32,
          invisibleSeconds: 600,
          pollSeconds,
        }),
        callMs,
      );
      if ('error' in end) throw end.error;
      const { code } = end.response.status;
      const expected: readonly number[] = [
        statusCode.OK,
        statusCode.MESSAGE_NOT_FOUND,
        statusCode.TOO_MANY_REQUESTS,
      ];
      if (!expected.includes(code)) throw new Error(`a receive returned ${code}`);
      return { code, count: end.response.messages.length };
    };
    let leased = 0;
    for (let full = false; !full;) {
      const { code, count } = await receive('hoarder', 1);
      leased += count;
      full = code === statusCode.TOO_MANY_REQUESTS;
    }
    t.true(leased <= leaseLimit, `${leased} leases`);
    t.true(leased > leaseLimit - 32, `${leased} leases`);
    t.deepEqual(await receive('worker', 5), { code: statusCode.OK, count: 32 });
    t.true(peakMiB(broker?.pid) < 512, `used ${peakMiB(broker?.pid)} MiB`);
  },
);

linuxTest('10,000 topics are created, routed and restored after a restart in bounded memory', async (t) => {
  t.timeout(300_000);
  const topics = 10_000;
  const cluster = await start(t, 1);
  const [broker] = cluster.brokers;
  if (broker === undefined) throw new Error('no broker');
  using admin = new AdminClient({ addresses: [broker.clientAddress] });
  let next = 0;
  const create = async (): Promise<void> => {
    for (let i = next++; i < topics; i = next++)
      await admin.createTopic({ name: `topic-${i}`, type: 'NORMAL', queues: 8, permission: 'READ_WRITE' });
  };
  await Promise.all(Array.from({ length: 64 }, create));
  const messaging = client(t, broker.clientAddress);
  const send = async (topic: number, sender: string): Promise<number> =>
    codeOf(
      await messaging.send(new MessageStamp(`topic-${topic}`, 64).request([messageIdOf(sender, 0)]), callMs),
    );
  const everyTenth = Array.from({ length: topics / 10 }, (_, i) => i * 10);
  await inParallel(everyTenth, 32, async (topic) => void t.is(await send(topic, 'before'), statusCode.OK));
  t.true(peakMiB(broker.pid) < 768, `used ${peakMiB(broker.pid)} MiB`);
  await cluster.kill(broker.name);
  cluster.restart(broker.name);
  await cluster.waitReady();
  t.is((await admin.listTopics()).length, topics);
  t.is(await send(9999, 'after'), statusCode.OK);
  t.is(await send(9990, 'before'), statusCode.OK);
  const { queues } = await admin.describeTopic('topic-9990');
  t.is(
    queues.reduce((messages, queue) => messages + queue.maxOffset - queue.minOffset, 0),
    1,
    'the duplicate was detected',
  );
  const restarted = brokerNamed(cluster, broker.name);
  t.true(peakMiB(restarted.pid) < 768, `used ${peakMiB(restarted.pid)} MiB`);
});
