import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { ackRequest, receiveRequest, type ReceiveFilter } from '../../chaos/client/requests.ts';
import { decodeReceiveFrame, type ReceivedMessage } from '../../chaos/client/responses.ts';
import { Http2Sender } from './http2-unary.ts';
import { queueCount, type Rig } from './rig.ts';

const consumersPerQueue = 2;
const batchSize = 32;

interface ConsumerLoad extends AsyncDisposable {
  /** The number of messages received so far. */
  readonly received: number;
}

/** Receives and acknowledges a topic in batches of 32, spread over all queues and brokers, until disposed. */
export function startConsumers(
  rig: Rig,
  options: Pick<QueueLoop, 'group' | 'topic' | 'filter' | 'onMessage'>,
): ConsumerLoad {
  const clients = rig.addresses.map(({ name, address }) => ({
    name,
    client: new Http2Sender(address, `bench@${options.group}@${name}`),
  }));
  const abort = new AbortController();
  setMaxListeners(0, abort.signal);
  const state = { received: 0 };
  const loops: Promise<void>[] = [];
  for (let n = 0; n < queueCount * consumersPerQueue; n++) {
    const target = clients[n % clients.length];
    if (target === undefined) throw new Error('no broker to receive from');
    loops.push(consumeQueue({ ...options, ...target, queueId: n % queueCount, signal: abort.signal }, state));
  }
  return {
    get received() {
      return state.received;
    },
    async [Symbol.asyncDispose]() {
      abort.abort();
      await Promise.all(loops);
      for (const { client } of clients) client[Symbol.dispose]();
    },
  };
}

interface QueueLoop {
  readonly group: string;
  readonly topic: string;
  readonly queueId: number;
  readonly name: string;
  readonly client: Http2Sender;
  readonly signal: AbortSignal;
  /** @default all messages */
  readonly filter?: ReceiveFilter;
  readonly onMessage?: (message: ReceivedMessage) => void;
}

async function consumeQueue(loop: QueueLoop, state: { received: number }): Promise<void> {
  const request = receiveRequest({
    group: loop.group,
    topic: loop.topic,
    queueId: loop.queueId,
    broker: loop.name,
    batchSize,
    invisibleSeconds: 60,
    pollSeconds: 1,
    ...(loop.filter === undefined ? {} : { filter: loop.filter }),
  });
  while (!loop.signal.aborted) {
    const responses = await loop.client.stream('ReceiveMessage', request);
    if (responses.length === 0) await sleep(20);
    const messages = responses
      .map((response) => decodeReceiveFrame(response).message)
      .filter((message) => message !== undefined);
    if (messages.length === 0) continue;
    state.received += messages.length;
    if (loop.onMessage !== undefined) for (const message of messages) loop.onMessage(message);
    await loop.client.call('AckMessage', ackRequest(loop.group, loop.topic, messages));
  }
}
