import { waitFor } from '../../chaos/host/wait.ts';
import type { ResourceStack } from '../../src/lifecycle/resource-stack.ts';
import { mqttAddressOf } from '../mqtt/cluster.ts';
import { Device } from '../mqtt/device.ts';
import type { Destination, Run } from './load.ts';

const deviceCount = 1000;
/** With only one topic, the workers would wait while the core stores the next message. */
const fanOutTopics = 4;
const drainMs = 30_000;

function connectAll(
  { broker, topic }: Destination,
  resources: ResourceStack,
  onMessage?: () => void,
): Promise<Device[]> {
  return Promise.all(
    Array.from({ length: deviceCount }, async (_, at) =>
      resources.use(await Device.connect(mqttAddressOf(broker), `${topic}-${at}`, onMessage)),
    ),
  );
}

/** Counts the messages of a load that continues from callbacks, which cost less than a promise per message. */
class Window {
  #endMs = 0;
  #started = 0;
  #finished = 0;

  /** Returns whether the turn has time for `count` more messages, and if so counts them as started. */
  admit(count: number): boolean {
    if (performance.now() >= this.#endMs) return false;
    this.#started += count;
    return true;
  }

  finish(count: number): void {
    this.#finished += count;
  }

  turns(starts: readonly (() => void)[]): Run {
    return async (ms) => {
      const startMs = performance.now();
      [this.#endMs, this.#started, this.#finished] = [startMs + ms, 0, 0];
      for (const start of starts) start();
      await waitFor('the last MQTT messages', async () => this.#finished >= this.#started, {
        timeoutMs: ms + drainMs,
      });
      return { messages: this.#finished, ms: performance.now() - startMs };
    };
  }
}

export async function mqttPublishes(destination: Destination, resources: ResourceStack): Promise<Run> {
  const window = new Window();
  const publishers = (await connectAll(destination, resources)).map((device, at) => {
    const publish = device.publisher(`${destination.topic}/${at}`);
    const next = (): void => {
      if (window.admit(1)) publish(1);
    };
    device.onPubacks = (count) => {
      window.finish(count);
      next();
    };
    return next;
  });
  return window.turns(publishers);
}

/** Counts each delivery as a message. A subscriber has at most one in flight, so that no write to a socket combines deliveries. */
export async function mqttFanOut(destination: Destination, resources: ResourceStack): Promise<Run> {
  const window = new Window();
  const broadcasts: (() => void)[] = [];
  for (let at = 0; at < fanOutTopics; at++) {
    const topic = `${destination.topic}-${at}`;
    const publisher = await Device.connect(mqttAddressOf(destination.broker), `${topic}-publisher`);
    const publish = resources.use(publisher).publisher(topic);
    const broadcast = (): void => {
      if (window.admit(deviceCount)) publish(1);
    };
    let deliveries = 0;
    const subscribers = await connectAll({ ...destination, topic }, resources, () => {
      window.finish(1);
      if (++deliveries % deviceCount === 0) broadcast();
    });
    await Promise.all(subscribers.map((device) => device.subscribe(topic)));
    broadcasts.push(broadcast);
  }
  return window.turns(broadcasts);
}
