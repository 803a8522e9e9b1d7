import { FlotillaError, toError } from '../../errors/flotilla-error.ts';
import { done, type Outcome } from '../../errors/outcome.ts';
import { MessageFields } from '../../model/message/decode-message.ts';
import { encodeMessage } from '../../model/message/encode-message.ts';
import { decodeRequestResponse, encodeRequestCall, requestMethod } from '../../proto/request-wire.ts';
import { expect } from '../arguments/expect.ts';
import { decoderOf, topicOrName, type Of, type To } from '../messages/topic.ts';
import { bodyOf } from '../outgoing/encoder.ts';
import { newMessageId, outgoingMessage } from '../outgoing/outgoing.ts';
import { LinkedSignal } from '../../net/aborts.ts';
import type { AttemptLimits } from '../wire/cluster-connection.ts';
import { defaultTimeoutMs, retry } from '../wire/retry.ts';
import type { Session } from '../wire/session.ts';
import { readResponse } from '../wire/status.ts';
import { within } from '../wire/within.ts';
import type { Reply, RequestOptions } from './request.ts';
import { requestOptions } from './rules.ts';

/** The maximum number of requests in flight. It leaves half of a connection's 10,000 streams for other calls, such as replies. */
const pendingMax = 5000;
/** The server ends a request at its timeout. The client waits this much longer for that response. */
const graceMs = 1000;

/** Sends requests and waits for their replies. */
export class Requester {
  readonly #session: Session;
  readonly #pending = new Set<Promise<unknown>>();
  readonly #closed = new AbortController();

  constructor(session: Session) {
    this.#session = session;
  }

  async request<In, Out>(to: To<In>, value: In, options: RequestOptions<Out>): Promise<Reply<Out>> {
    expect('topic', to, topicOrName);
    expect('options', options, requestOptions);
    if (this.#pending.size >= pendingMax)
      throw new FlotillaError('OVERLOADED', `${pendingMax} requests of this client are waiting for replies`);
    const reply = this.#exchange(to, value, options);
    this.#pending.add(reply);
    try {
      return await reply;
    } finally {
      this.#pending.delete(reply);
    }
  }

  /** Waits up to `drainMs` for the pending requests, and then aborts them. */
  async close(drainMs: number): Promise<void> {
    if (this.#pending.size > 0) await within(drainMs, Promise.allSettled(this.#pending));
    this.#closed.abort(new FlotillaError('CLOSED', 'the client is closed'));
  }

  async #exchange<In, Out>(to: To<In>, value: In, options: RequestOptions<Out>): Promise<Reply<Out>> {
    const { tag, keys, properties, compress, messageGroup, priority, traceContext } = options;
    const { timeoutMs = defaultTimeoutMs, replyCodec } = options;
    const session = this.#session;
    const { hooks, cluster, identity } = session;
    const messageId = newMessageId();
    const own = { id: messageId, tag, keys, properties, compress, messageGroup, priority, traceContext };
    const message = encodeMessage(outgoingMessage({ to, session }, await bodyOf(to, value), own));
    using linked = new LinkedSignal(options.signal, this.#closed.signal);
    const { signal } = linked;
    const reply = await retry(
      (limits) => this.#attempt(message, limits),
      { signal, timeoutMs },
      { call: 'request', hooks, cluster, messageId, identity },
    );
    if (reply === undefined)
      throw new FlotillaError(
        'NO_REPLY',
        `the request was stored, but no reply arrived within ${timeoutMs} ms`,
        { messageId },
      );
    return await readReply(reply, replyCodec === undefined ? '' : { name: '', codec: replyCodec }, messageId);
  }

  /**
   * Sends the request once, and returns the encoded reply, or undefined if none arrived. The server deduplicates a retry. The stored
   * request names the attempt that stored it, so a later attempt cannot receive the reply.
   */
  async #attempt(message: Buffer, { untilMs, signal }: AttemptLimits): Promise<Outcome<Buffer | undefined>> {
    const { cluster } = this.#session;
    const connected = await cluster.connect({ untilMs, signal });
    if (connected.kind !== 'done') return connected;
    const call = encodeRequestCall({ message, timeoutMs: Math.max(1, Math.ceil(untilMs - Date.now())) });
    const response = await cluster.call(requestMethod, call, { untilMs: untilMs + graceMs, signal });
    return readResponse(response, (bytes) => done(decodeRequestResponse(bytes)));
  }
}

/** Decodes a reply. A codec's error is wrapped, because its code could suggest that the request had no effect. */
async function readReply<Out>(message: Buffer, from: Of<Out>, messageId: string): Promise<Reply<Out>> {
  try {
    const fields = new MessageFields(message);
    const body = fields.body();
    const decoder = decoderOf(from);
    const value = await (decoder.async ?? decoder.sync)(body);
    return { value, body, tag: fields.tag, keys: fields.keys, properties: fields.properties };
  } catch (cause) {
    throw new FlotillaError('NO_REPLY', `the reply cannot be decoded: ${toError(cause).message}`, {
      messageId,
      cause,
    });
  }
}
