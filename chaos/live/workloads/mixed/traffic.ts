import type { CallEnd, MessagingClient } from '../../../client/messaging-client.ts';
import type { ReceiveFilter } from '../../../client/requests.ts';
import type { ReceivedStatus } from '../../../client/responses.ts';
import type { SendEnd, SendRoute } from '../../../client/send-path.ts';
import type { FrameStream } from '../../../client/stream-path.ts';
import { sendUnary } from '../../../client/unary-path.ts';
import type { RunRandom } from '../../../history/random.ts';
import type { HistoryProcess, HistoryRecorder } from '../../../history/recorder.ts';
import type { RunLedger } from '../../watch/ledger.ts';
import { sendOnce, type SendPlan } from '../common/send-once.ts';
import type { WorkloadTopic } from '../workload.ts';

export const bodyBytes = 256;

/** One message type of the mixed workload, with its consumer groups. Each type has its own file. */
export interface Traffic {
  readonly topic: WorkloadTopic;
  /** The relative weight of this type among all operations. */
  readonly share: number;
  readonly groups: readonly TrafficGroup[];
  /** Runs one operation and records its outcome. */
  operate(turn: Turn): Promise<void>;
}

export interface TrafficGroup {
  readonly name: string;
  /** The value kinds that the group receives, as named in the history. */
  readonly kinds: readonly string[];
  /** @default all messages */
  readonly filter?: ReceiveFilter;
}

export interface BrokerClients {
  readonly broker: string;
  readonly client: MessagingClient;
  readonly stream: FrameStream;
}

/** The context of one operation, which has exclusive use of `process` until it ends. */
export interface Turn {
  readonly process: HistoryProcess;
  readonly recorder: HistoryRecorder;
  readonly ledger: RunLedger;
  /** One per broker, in the order to try. */
  readonly clients: readonly BrokerClients[];
  /** Use this only before the first `await`. After that, the order of draws would depend on the cluster's timing. */
  readonly random: RunRandom;
  /** Returns a message id that is unique within the run. */
  value(): string;
}

/** Sends a `SendMessageRequest` with these values, and retries until it is stored or the timeout expires. */
export async function sendRequest(
  { clients, ledger, process }: Turn,
  request: Buffer,
  { values, fields }: Pick<SendPlan, 'values' | 'fields'>,
): Promise<SendEnd> {
  const routes: SendRoute[] = clients.map(({ broker, client }) => ({
    broker,
    send: async (ids, timeoutMs) => sendUnary(client, request, { ids, timeoutMs }),
  }));
  return sendOnce(ledger, process, { values, routes, ...(fields === undefined ? {} : { fields }) });
}

/** Sends a pack with these values through any broker that accepts packs, with retries. The response includes the queue. */
export async function sendPack(
  { clients, ledger, process }: Turn,
  pack: Buffer,
  { firstQueue, ...plan }: Pick<SendPlan, 'values' | 'fields'> & Pick<WorkloadTopic, 'firstQueue'>,
): Promise<SendEnd> {
  const routes: SendRoute[] = clients.map(({ broker, stream }) => ({
    broker,
    send: async ({ length: count }, timeoutMs) => {
      const end = await stream.sendPack(pack, { count, timeoutMs });
      return end.kind === 'ok' ? { ...end, queues: end.queues.map((queueId) => firstQueue + queueId) } : end;
    },
  }));
  return sendOnce(ledger, process, { ...plan, routes });
}

const callMs = 3_000;

/** Returns a request function for `decide` that sends each attempt to the next broker. */
export function callInRotation(
  { clients }: Turn,
  call: (client: MessagingClient, timeoutMs: number) => Promise<CallEnd<ReceivedStatus>>,
): (attempt: number) => Promise<number> {
  return async (attempt) => {
    const target = clients[attempt % clients.length];
    if (target === undefined) throw new Error('a recall, commit or rollback needs a client');
    const end = await call(target.client, callMs);
    return 'response' in end ? end.response.code : 0;
  };
}
