import { endTransactionRequest, type ReceiveFilter } from '../../chaos/client/requests.ts';
import { decodeSendResponse, decodeStatusOnly, okCode } from '../../chaos/client/responses.ts';
import { waitFor } from '../../chaos/host/wait.ts';
import { AdminClient } from '../../src/client/admin/admin-client.ts';
import { startConsumers } from './consumers.ts';
import { stampWith, type StampOf } from './feature-stamps.ts';
import { frameMessages, FrameSender } from './frames.ts';
import { Http2Sender } from './http2-unary.ts';
import type { Rig } from './rig.ts';

/** The number of messages per measurement. */
export const messages = 16_384;
const framesInFlight = 8;
const calls = 4_096;
const callsInFlight = 64;
const stepMs = 60_000;

/** Returns the leader's CPU time per sent message, including the time until all delayed messages are due and stored. */
export async function sendCost(rig: Rig, topic: string, stampOf: StampOf): Promise<number> {
  await using sender = new FrameSender(await rig.leaderAddress(), rig.ids, { stampOf });
  using admin = new AdminClient({ addresses: rig.addresses.map(({ address }) => address) });
  return await leaderCost(rig, async () => {
    let frames = messages / frameMessages;
    const sendFrames = async (): Promise<void> => {
      while (frames-- > 0) if ((await sender.sendFrame()) === 0) throw new Error('a frame was not stored');
    };
    await Promise.all(Array.from({ length: framesInFlight }, sendFrames));
    const stored = async (): Promise<boolean> => (await admin.describeTopic(topic)).pending === 0;
    await waitFor('the end of all delays', stored, { timeoutMs: stepMs, everyMs: 100 });
    return messages;
  });
}

let groups = 0;

/** Consumes the messages that match the filter. Returns the leader's CPU time per stored message, whether it matches or not. */
export async function receiveCost(
  rig: Rig,
  topic: string,
  { filter, wanted }: { filter: ReceiveFilter | undefined; wanted: number },
): Promise<number> {
  const group = `bench-features-${groups++}`;
  return leaderCost(rig, async () => {
    await using consumers = startConsumers(rig, {
      group,
      topic,
      ...(filter === undefined ? {} : { filter }),
    });
    const all = async (): Promise<boolean> => consumers.received >= wanted;
    await waitFor('all messages', all, { timeoutMs: stepMs });
    return messages;
  });
}

async function leaderCost(rig: Rig, work: () => Promise<number>): Promise<number> {
  return (await rig.costs(work))['leader us/msg'] ?? Number.NaN;
}

/** Returns the leader's CPU time per message when each call sends one plain message. */
export async function callCost(rig: Rig, topic: string): Promise<number> {
  const stamp = stampWith(topic, {});
  return eachCall(rig, async (sender) => {
    if (!(await sender.send(stamp.request([rig.ids.next()])))) throw new Error('a message was not stored');
  });
}

/** Returns the leader's CPU time per transaction, which takes one call to store the message and one to commit it. */
export async function transactionCost(rig: Rig, topic: string): Promise<number> {
  const stamp = stampWith(topic, { half: true });
  return eachCall(rig, async (sender) => {
    const response = await sender.call('SendMessage', stamp.request([rig.ids.next()]));
    const [entry] = response === undefined ? [] : decodeSendResponse(response).entries;
    if (entry?.code !== okCode) throw new Error('a half message was not stored');
    const commit = endTransactionRequest(topic, entry.transactionId, 'commit');
    const ended = await sender.call('EndTransaction', commit);
    if (ended === undefined || decodeStatusOnly(ended).code !== okCode)
      throw new Error('a transaction was not committed');
  });
}

async function eachCall(rig: Rig, call: (sender: Http2Sender) => Promise<void>): Promise<number> {
  using sender = new Http2Sender(await rig.leaderAddress(), 'bench@features');
  return await leaderCost(rig, async () => {
    let left = calls;
    const callAll = async (): Promise<void> => {
      while (left-- > 0) await call(sender);
    };
    await Promise.all(Array.from({ length: callsInFlight }, callAll));
    return calls;
  });
}
