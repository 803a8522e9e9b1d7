import { setTimeout as sleep } from 'node:timers/promises';
import type { Fleet, Role } from './fleet.ts';
import type { Options } from './options.ts';
import type { Pace } from './slow-link.ts';

const fullSpeed: Pace = { bytesPerSecond: Infinity, stallAfterBytes: Infinity };
/** The rate of the few receivers that can finish a message during a run. Two cores could not serve all receivers at this rate. */
const fasterReceiveRate = 512 * 1024;
/** Each protocol starts this many clients at this interval. */
const ramp = { clients: 10, ms: 100 } as const;
const phaseGapMs = 3000;
const recoverySeconds = 20;

export function loadTopics({ name }: Fleet, { topics }: Options): readonly string[] {
  return Array.from({ length: topics }, (_, index) => `${name}-${index}`);
}

export function recoveryTopic({ name }: Fleet): string {
  return `${name}-recovery`;
}

/** Starts the receivers, sends one message to each topic at full speed, and then starts the slow senders. */
export async function applyLoad(fleet: Fleet, options: Options, signal: AbortSignal): Promise<void> {
  const topics = loadTopics(fleet, options);
  async function start(role: Role): Promise<void> {
    for (let index = 0; index < options.clients / 2; index++) {
      fleet.add(role, { topic: topics[index % topics.length] ?? '', pace: paceOf(role, index, options) });
      if (index % ramp.clients === 0) await sleep(ramp.ms, undefined, { signal });
    }
  }
  if (options.only !== 'senders') {
    await start('receive');
    await sleep(phaseGapMs, undefined, { signal });
    for (const topic of topics) fleet.add('send', { topic, pace: fullSpeed, messages: 1 });
    await sleep(phaseGapMs, undefined, { signal });
  }
  if (options.only !== 'receivers') await start('send');
  await sleep(options.seconds * 1000, undefined, { signal });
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
