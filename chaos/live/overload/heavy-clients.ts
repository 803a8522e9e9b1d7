import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { ClassicClient } from '../../../src/classic-client/client.ts';
import { sendMessage } from '../../../src/classic-client/requests/produce.ts';
import { allEnded } from '../../host/wait.ts';
import { classicOptionsOf } from '../deployment/access.ts';
import type { DeployedBroker } from '../deployment/deployment.ts';
import { OpenLoop } from '../workloads/common/open-loop.ts';
import { pause } from '../workloads/common/stay.ts';
import { connectTo } from '../workloads/tenants/tenant.ts';
import { overloadRound, type Scene } from './overload-round.ts';
import { connectDevice } from './services.ts';
import { slowdownsNeed, slowdownsOf } from './slow-infrastructure.ts';

const diskBytesPerSecond = 1 << 20;
const bodyBytes = 64 << 10;
/** Half of the disk's throughput, which `OpenLoop.burst` raises to three times the throughput. */
const sendsPerSecond = diskBytesPerSecond / bodyBytes / 2;
/** The defaults of RocketMQ's classic producer. */
const [sendTimeoutMs, sendAttempts] = [3000, 3];

/** Impatient producers exceed the disks' throughput for a while. The disk limit and their normal load outlast the burst. */
export const burst = overloadRound(
  { name: 'burst', family: 'other', needs: [slowdownsNeed], seconds: 10, servesWithinMs: 5000 },
  async (scene) => {
    const { brokers, leader, random, resources, signal } = scene;
    const topic = `${scene.topic}-heavy`;
    await scene.createTopic(topic);
    const client = resources.use(new ClassicClient(classicOptionsOf(leader)));
    const body = randomBytes(bodyBytes);
    const request = (): ReturnType<typeof sendMessage> =>
      sendMessage({ producerGroup: topic, topic, queueId: 0 }, { body });
    const counts = { offered: 0, failed: 0 };
    async function send(): Promise<void> {
      const message = request();
      for (let attempt = 0; attempt < sendAttempts && !signal.aborted; attempt++) {
        counts.offered += 1;
        try {
          await client.call(random.pick(brokers).clientAddress, message, { timeoutMs: sendTimeoutMs });
          return;
        } catch {
          counts.failed += 1;
        }
      }
    }
    const call = async ({ clientAddress }: DeployedBroker): Promise<unknown> =>
      client.call(clientAddress, request(), { timeoutMs: sendTimeoutMs });
    return {
      services: [{ name: 'heavy send', call: async ({ broker }) => call(broker) }],
      async inject() {
        const slowdowns = slowdownsOf(scene);
        await slowdowns.set({ diskBytesPerSecond });
        const load = resources.use(new OpenLoop(sendsPerSecond, () => void send()));
        load.burst(Infinity);
        return {
          async effect() {
            const { effective, evidence } = await slowdowns.effectOn('disk', [leader.name]);
            return {
              effective: effective && counts.failed > 0,
              evidence: `${counts.failed} of ${counts.offered} attempts failed; ${evidence}`,
            };
          },
          heal: async () => load.burst(0),
        };
      },
    };
  },
);

const fleetSize = 2000;
const connectTimeoutMs = 5000;
const cpuShare = 0.25;

/** A fleet of MQTT devices connects at once to brokers that are short of CPU. A device that gets no CONNACK gives up and retries. */
export const reconnectStorm = overloadRound(
  { name: 'reconnect-storm', family: 'other', needs: [slowdownsNeed], seconds: 10 },
  async (scene) => {
    const fleet = { size: 0, online: 0, attempts: 0 };
    async function allOnline(signal: AbortSignal): Promise<void> {
      while (fleet.online < fleet.size && !signal.aborted) await pause(100, signal);
    }
    return {
      services: [{ name: 'the whole MQTT fleet', call: async ({ signal }) => allOnline(signal) }],
      async inject() {
        const slowdowns = slowdownsOf(scene);
        await slowdowns.set({ cpuShare });
        fleet.size = fleetSize;
        const devices = Array.from({ length: fleetSize }, async (_, number) =>
          runDevice(scene, `${scene.topic}-device-${number}`, fleet),
        );
        scene.resources.defer(async () => allEnded(devices));
        return {
          async effect() {
            const { effective, evidence } = await slowdowns.effectOn('cpu', [scene.leader.name]);
            return {
              effective: effective && fleet.attempts >= fleetSize,
              evidence: `${fleet.online} of ${fleetSize} devices are online after ${fleet.attempts} attempts; ${evidence}`,
            };
          },
          heal: async () => slowdowns.clear(),
        };
      },
    };
  },
);

async function runDevice(
  { brokers, random, signal }: Scene,
  clientId: string,
  fleet: { online: number; attempts: number },
): Promise<void> {
  await pause(random.below(1000), signal);
  while (!signal.aborted) {
    const attempt = new AbortController();
    const leave = (): void => attempt.abort();
    const timeout = setTimeout(leave, connectTimeoutMs);
    signal.addEventListener('abort', leave);
    fleet.attempts += 1;
    const broker = random.pick(brokers);
    const socket = await connectDevice({ broker, signal: attempt.signal }, clientId).catch(() => undefined);
    clearTimeout(timeout);
    if (socket !== undefined) {
      fleet.online += 1;
      await once(socket, 'close').catch(() => undefined);
      fleet.online -= 1;
    }
    signal.removeEventListener('abort', leave);
    leave();
    await pause(500 + random.below(1000), signal);
  }
}

const words = Array.from({ length: 140 }, (_, number) => `w${(100_003 + number * 7919).toString(36)}`);
const sql = words.map((word) => `text LIKE '%${word}%'`).join(' OR ');
const filler = 'the order was shipped with a delay '.repeat(340);
const [texts, matchEvery] = [200, 20];

/** One consumer group after another looks for many words in long texts. Only the last word occurs, and only in a few of them. */
export const expensiveFilter = overloadRound(
  { name: 'expensive-filter', family: 'other', seconds: 10, servesWithinMs: 2000 },
  async (scene) => {
    const topic = `${scene.topic}-texts`;
    await scene.createTopic(topic);
    const flotilla = connectTo(scene.brokers);
    scene.resources.defer(async () => flotilla.close({ drainMs: 0 }));
    for (let sent = 0; sent < texts; sent += matchEvery) {
      const batch = [...Array.from({ length: matchEvery - 1 }, () => filler), `${filler}${words.at(-1)}`];
      await allEnded(batch.map(async (text) => flotilla.send(topic, 'review', { properties: { text } })));
    }
    const counts = { groups: 0, matches: 0 };
    async function scan(signal: AbortSignal): Promise<void> {
      const consumer = flotilla.consumer(topic, { group: `${topic}-${counts.groups++}`, filter: { sql } });
      const complete = counts.matches + texts / matchEvery;
      consumer.run(() => void counts.matches++).catch(() => undefined);
      while (counts.matches < complete && !signal.aborted) await pause(100, signal);
      await consumer.close({ drainMs: 0 });
    }
    return {
      async inject() {
        const end = new AbortController();
        const scans = (async () => {
          while (!end.signal.aborted) await scan(end.signal);
        })();
        return {
          effect: async () => ({
            effective: counts.matches > 0,
            evidence: `${counts.groups} consumer groups received ${counts.matches} matches of ${words.length} LIKE terms`,
          }),
          async heal() {
            end.abort();
            await scans;
          },
        };
      },
    };
  },
);
