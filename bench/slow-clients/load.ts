import { EventEmitter, once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Fleet, Role } from './fleet.ts';
import type { Options } from './options.ts';
import type { Pace } from './slow-link.ts';

const fullSpeed: Pace = { bytesPerSecond: Infinity, stallAfterBytes: Infinity };
/** The rate of the few receivers that can finish a message during a run. Two cores could not serve all receivers at this rate. */
const fasterReceiveRate = 512 * 1024;
/** Each protocol connects this many senders and receivers at a time. */
const rampClients = 25;
const acceptMs = 30_000;
const phaseGapMs = 3000;
const recoverySeconds = 20;

export function loadTopics({ name }: Fleet, { topics }: Options): readonly string[] {
  return Array.from({ length: topics }, (_, index) => `${name}-${index}`);
}

export function recoveryTopic({ name }: Fleet): string {
  return `${name}-recovery`;
}

/**
 * Connects all clients, sends one message to each topic at full speed, and then starts the slow senders. The clients connect first
 * because a busy broker accepts connections slowly, so most of them would otherwise never use its memory.
 */
export async function applyLoad(
  fleets: readonly Fleet[],
  clientAddress: string,
  options: Options,
  signal: AbortSignal,
): Promise<void> {
  const senders = new EventEmitter();
  const start = once(senders, 'start');
  async function connect(fleet: Fleet): Promise<void> {
    const topics = loadTopics(fleet, options);
    for (let index = 0; index < options.clients / 2; index++) {
      const topic = topics[index % topics.length] ?? '';
      if (options.only !== 'senders')
        fleet.add('receive', { topic, pace: paceOf('receive', index, options) });
      if (options.only !== 'receivers')
        fleet.add('send', { topic, pace: { start, ...paceOf('send', index, options) } });
      if (index % rampClients === 0) {
        await accepted(clientAddress);
        signal.throwIfAborted();
      }
    }
  }
  await Promise.all(fleets.map(connect));
  await sleep(phaseGapMs, undefined, { signal });
  for (const fleet of options.only === 'senders' ? [] : fleets)
    for (const topic of loadTopics(fleet, options))
      fleet.add('send', { topic, pace: fullSpeed, messages: 1 });
  await sleep(phaseGapMs, undefined, { signal });
  senders.emit('start');
  await sleep(options.seconds * 1000, undefined, { signal });
}

/** Resolves when the broker responds on a new connection, because it has then accepted all earlier ones. */
async function accepted(address: string): Promise<void> {
  const session = connectHttp2(`http://${address}`);
  try {
    await once(session, 'remoteSettings', { signal: AbortSignal.timeout(acceptMs) });
  } finally {
    session.destroy();
  }
}

/** Every eleventh client stalls in its first message, and every 25th receiver is faster. Both periods are odd, to cover all topics. */
function paceOf(role: Role, index: number, { size, sendRate, receiveRate }: Options): Pace {
  const stalls = index % 11 === 10;
  if (role === 'send') return { bytesPerSecond: sendRate, stallAfterBytes: stalls ? 0.9 * size : Infinity };
  return {
    bytesPerSecond: index % 25 === 0 ? Math.max(receiveRate, fasterReceiveRate) : receiveRate,
    stallAfterBytes: stalls ? 0.01 * size : Infinity,
  };
}

/** Returns whether new clients can exchange a large message. It sends several in turn, because the subscriber may miss the first. */
export async function recovers(fleet: Fleet, signal: AbortSignal): Promise<boolean> {
  const plan = { topic: recoveryTopic(fleet), pace: fullSpeed, messages: 1 };
  fleet.add('receive', plan);
  let started = 0;
  for (let second = 0; second < recoverySeconds && fleet.completed.receive === 0; second++) {
    if (fleet.completed.send === started) {
      started += 1;
      fleet.add('send', plan);
    }
    await sleep(1000, undefined, { signal });
  }
  return fleet.completed.receive > 0;
}
