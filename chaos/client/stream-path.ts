import { done, type Outcome } from '../../src/errors/outcome.ts';
import { ProduceLink } from './produce-link.ts';
import { plainDialer } from '../../src/net/dialer.ts';
import type { SendResult } from '../../src/store/api.ts';
import type { MessageStamp } from './messages.ts';
import { attemptMs, type BrokerPort, type SendEnd, type SendPath } from './send-path.ts';

const connectTimeoutMs = 500;
/** Extra waiting time, because the cluster may respond just before its own deadline. */
const graceMs = 200;

/** One `flotilla.v1.Produce` stream that many producers share. */
export class FrameStream implements AsyncDisposable {
  readonly #link: ProduceLink;

  constructor({ address, dialer = plainDialer }: BrokerPort) {
    this.#link = new ProduceLink({ addresses: [address], timeoutMs: attemptMs, connectTimeoutMs, dialer });
  }

  /** Resolves within about `timeoutMs` and never rejects. */
  send(messages: readonly Buffer[], timeoutMs: number): Promise<SendEnd> {
    return endOf(this.#link.send(messages), { count: messages.length, timeoutMs });
  }

  /** Sends a pack of `count` messages. Resolves within about `timeoutMs` and never rejects. */
  sendPack(pack: Buffer, of: { readonly count: number; readonly timeoutMs: number }): Promise<SendEnd> {
    return endOf(
      this.#link.sendPack(pack).then((outcome) => withAllPlaces(outcome, of.count)),
      of,
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#link[Symbol.asyncDispose]();
  }
}

async function endOf(
  sent: Promise<Outcome<SendResult>>,
  { count, timeoutMs }: { readonly count: number; readonly timeoutMs: number },
): Promise<SendEnd> {
  // This timer fires only if the broker is paused or down. An AbortSignal would create two errors with stack traces for each send.
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<undefined>((resolve) => {
    timer = setTimeout(() => resolve(undefined), timeoutMs + graceMs);
  });
  const outcome = await Promise.race([sent, late]);
  clearTimeout(timer);
  if (outcome === undefined) return { kind: 'unknown', reason: 'stream: the response timed out' };
  if (outcome.kind !== 'done') return { kind: outcome.kind, reason: `stream: ${outcome.message}` };
  const { queueIds: queues, queueOffsets: offsets } = outcome.value;
  if (offsets.length === count) return { kind: 'ok', queues, offsets };
  return { kind: 'unknown', reason: `stream: ${offsets.length} offsets that do not match the frame` };
}

/** Expands a pack's response, which has only the first message's position, to consecutive positions. */
function withAllPlaces(outcome: Outcome<SendResult>, count: number): Outcome<SendResult> {
  if (outcome.kind !== 'done') return outcome;
  const { queueIds, queueOffsets } = outcome.value;
  const [queueId] = queueIds;
  const [first] = queueOffsets;
  if (queueId === undefined || first === undefined || queueOffsets.length > 1) return outcome;
  return done({
    queueIds: Array.from({ length: count }, () => queueId),
    queueOffsets: Array.from({ length: count }, (_, i) => first + i),
  });
}

/** Sends frames of unpacked messages. */
export class StreamPath implements SendPath {
  readonly broker: string;
  readonly #stream: FrameStream;
  readonly #stamp: MessageStamp;

  constructor(port: BrokerPort, stamp: MessageStamp) {
    this.broker = port.name;
    this.#stream = new FrameStream(port);
    this.#stamp = stamp;
  }

  send(ids: readonly string[], timeoutMs: number): Promise<SendEnd> {
    return this.#stream.send(this.#stamp.messages(ids), timeoutMs);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stream[Symbol.asyncDispose]();
  }
}
