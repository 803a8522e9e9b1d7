import { MessagingClient } from './messaging-client.ts';
import type { MessageStamp } from './messages.ts';
import { okCode, type SendResponse } from './responses.ts';
import type { BrokerPort, SendEnd, SendPath } from './send-path.ts';

const haNotAvailable = 50_002;

/** Sends through `SendMessage`, whose response has offsets but no queue ids. */
export class UnaryPath implements SendPath {
  readonly broker: string;
  readonly #client: MessagingClient;
  readonly #stamp: MessageStamp;

  constructor(broker: BrokerPort, clientId: string, stamp: MessageStamp) {
    this.broker = broker.name;
    this.#client = new MessagingClient(broker.address, clientId, broker.dialer);
    this.#stamp = stamp;
  }

  async send(ids: readonly string[], timeoutMs: number): Promise<SendEnd> {
    return sendUnary(this.#client, this.#stamp.request(ids), { ids, timeoutMs });
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#client[Symbol.dispose]();
    return Promise.resolve();
  }
}

/** Sends a `SendMessageRequest` of messages with these ids. */
export async function sendUnary(
  client: MessagingClient,
  request: Buffer,
  { ids, timeoutMs }: { readonly ids: readonly string[]; readonly timeoutMs: number },
): Promise<SendEnd> {
  const end = await client.send(request, timeoutMs);
  if ('error' in end) return { kind: 'unknown', reason: `gRPC ${end.error.code} ${end.error.details}` };
  return judge(end.response, ids);
}

function judge({ status, entries }: SendResponse, ids: readonly string[]): SendEnd {
  if (status.code !== okCode) {
    const kind = isRefusal(status.code) ? 'refused' : 'unknown';
    return { kind, reason: `${status.code} ${status.message}` };
  }
  if (entries.length !== ids.length || !entries.every((entry, at) => entry.messageId === ids[at])) {
    return { kind: 'unknown', reason: `${entries.length} entries that do not match the request` };
  }
  return {
    kind: 'ok',
    queues: entries.map(() => -1),
    offsets: entries.map(({ offset }) => offset),
    recallHandles: entries.map(({ recallHandle }) => recallHandle),
    transactionIds: entries.map(({ transactionId }) => transactionId),
  };
}

/** Codes 4xxxx mean a validation failure or a full queue. HA_NOT_AVAILABLE means that no leader could accept the send. */
function isRefusal(code: number): boolean {
  return (code >= 40_000 && code < 50_000) || code === haNotAvailable;
}
