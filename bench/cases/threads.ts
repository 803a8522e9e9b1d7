import { randomBytes } from 'node:crypto';
import { MessageStamp } from '../../chaos/client/messages.ts';
import { connect } from '../../src/client/index.ts';
import type { BenchCase } from '../support/case.ts';
import { Http2Sender } from '../support/http2-unary.ts';
import { closedLoad, during } from '../support/load.ts';
import { threadUse } from '../support/proc.ts';
import type { CaseResult, Numbers } from '../support/result.ts';
import type { Rig } from '../support/rig.ts';
import { threadCosts, usedBetween } from '../support/threads.ts';

const singlesInFlight = 128;
/** The common warm-up sends no packs, so it does not cover the path of `sendAll`. */
const packsWarmUpMs = 8000;

/** Sends messages for `ms`, and returns how many were stored. */
type Load = (ms: number) => Promise<number>;

/** Shows which thread would limit a broker group if every thread had its own core. */
export const threads: BenchCase = {
  name: 'threads',
  title:
    'CPU time of each thread of the leader and a follower, and the rate at which the busiest fills a core',
  onDemand: true,
  async run(rig) {
    const all = rig.addresses.map(({ address }) => address);
    return [
      ...(await measureSendAll(rig, all, 1024)),
      ...(await measureSendAll(rig, all, 128)),
      ...(await measureSingles(rig, 'direct', [await rig.leaderAddress()])),
      ...(await measureSingles(rig, 'spread', all)),
    ];
  },
};

async function measureSendAll(rig: Rig, addresses: string[], bodyBytes: number): Promise<CaseResult[]> {
  await using flotilla = await connect({ addresses });
  const topic = await rig.topic('threads');
  const body = randomBytes(bodyBytes);
  const names = { name: `all-${bodyBytes}`, title: `sendAll, ${bodyBytes} B` };
  const load: Load = (ms) => flotilla.sendAll(topic, during(ms, body));
  await load(packsWarmUpMs);
  return await measure(rig, names, load);
}

async function measureSingles(rig: Rig, name: string, addresses: string[]): Promise<CaseResult[]> {
  const stamp = new MessageStamp(await rig.topic('threads'), 1024);
  const senders = addresses.map((address, at) => new Http2Sender(address, `bench@threads@${name}-${at}`));
  let calls = 0;
  const send = async (): Promise<number> =>
    (await senders[calls++ % senders.length]?.send(stamp.request([rig.ids.next()]))) === true ? 1 : 0;
  const title = `SendMessage with 1 message of 1 KiB, sent to ${addresses.length} of the brokers`;
  try {
    return await measure(
      rig,
      { name, title },
      async (ms) => (await closedLoad(singlesInFlight, ms, send)).messages,
    );
  } finally {
    for (const sender of senders) sender[Symbol.dispose]();
  }
}

async function measure(
  rig: Rig,
  { name, title }: Pick<CaseResult, 'name' | 'title'>,
  load: Load,
): Promise<CaseResult[]> {
  await load(rig.measureMs / 4);
  const leader = await watch(rig, 'leader');
  const follower = await watch(rig, 'follower');
  const startedAt = performance.now();
  const messages = await load(rig.measureMs);
  const rate = messages / ((performance.now() - startedAt) / 1000);
  return Object.entries({ leader, follower }).map(([role, costs]) => ({
    name: `${name}-${role}`,
    title: `${title}: ${role}`,
    numbers: { 'msg/s': rate, ...costs(messages) },
    targets: [],
  }));
}

/** Samples the threads of a broker with the given role. The returned function reports their costs since the sample. */
async function watch(rig: Rig, role: 'leader' | 'follower'): Promise<(messages: number) => Numbers> {
  const leader = await rig.leaderName();
  const broker = rig.cluster.brokers.find(({ name }) => (name === leader) === (role === 'leader'));
  if (broker?.pid === undefined) throw new Error(`the cluster has no ${role}`);
  const { pid } = broker;
  const before = threadUse(pid);
  return (messages) => threadCosts(usedBetween(before, threadUse(pid)), { pid, messages });
}
