import { connect, type Socket } from 'node:net';
import { sendMessage } from '../../src/classic-client/requests/produce.ts';
import { splitAddress } from '../../src/net/address.ts';
import { responseCodes } from '../../src/proto/remoting/codes.ts';
import { encodeCommand, type Command } from '../../src/proto/remoting/command.ts';
import { FrameReader } from '../../src/proto/remoting/frame-reader.ts';
import { propertyNames } from '../../src/proto/remoting/codes.ts';
import { classicHeader } from '../support/classic-header.ts';
import { done, sendTimeoutMs, timedOut, withRetries } from './client.ts';
import type { Client, Outcome, Producer } from './client.ts';

const sweepMs = 20;
/** Each attempt overwrites these values in a copy of one encoded frame. */
const placeholders = { uniqueKey: 'F'.repeat(32), opaque: 1_234_567_890, bornMs: '9876543210987' } as const;
let messages = 0;

/**
 * Sends over one classic connection. `ClassicClient` creates a timer for each attempt and an exception for each failure, so it costs
 * more than the broker that it should overload.
 */
export class ClassicProducer implements Client {
  disconnects = 0;
  readonly #attemptsMax: number;
  readonly #template: Buffer;
  readonly #offsets: Readonly<Record<keyof typeof placeholders, number>>;
  readonly #socket: Socket;
  /** By request id, oldest first. */
  readonly #attempts = new Map<number, { readonly sentMs: number; finish(outcome: Outcome): void }>();
  readonly #timer = setInterval(() => this.#expire(), sweepMs);
  #opaque: number = placeholders.opaque;

  constructor({ broker, topic, body, attempts }: Producer) {
    const { uniqueKey, opaque, bornMs } = placeholders;
    const message = { body, properties: new Map([[propertyNames.uniqueKey, uniqueKey]]) };
    const { code, fields } = sendMessage({ producerGroup: 'producers', topic, queueId: -1 }, message);
    const head = encodeCommand({ ...classicHeader, code, opaque, fields: { ...fields, g: bornMs }, body });
    this.#attemptsMax = attempts;
    this.#template = Buffer.concat([head, body]);
    this.#offsets = {
      uniqueKey: head.indexOf(uniqueKey),
      opaque: head.indexOf(String(opaque)),
      bornMs: head.indexOf(bornMs),
    };
    const reader = new FrameReader();
    this.#socket = connect({ ...splitAddress(broker.clientAddress), noDelay: true })
      .on('data', (chunk: Buffer) => reader.push(chunk, this.#onResponse))
      .on('error', () => undefined)
      .on('close', () => this.disconnects++);
  }

  request(): Promise<Outcome> {
    const uniqueKey = String(++messages).padStart(placeholders.uniqueKey.length, '0');
    return withRetries(this.#attemptsMax, () => {
      const opaque = ++this.#opaque;
      const frame = Buffer.from(this.#template);
      frame.write(uniqueKey, this.#offsets.uniqueKey, 'latin1');
      frame.write(String(opaque), this.#offsets.opaque, 'latin1');
      // Like RocketMQ's clients, it sets a new born time for each attempt.
      frame.write(String(Date.now()), this.#offsets.bornMs, 'latin1');
      this.#write(frame);
      return new Promise((finish) => this.#attempts.set(opaque, { sentMs: performance.now(), finish }));
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer);
    this.#socket.destroy();
    return Promise.resolve();
  }

  #write(frame: Buffer): void {
    const socket = this.#socket;
    if (socket.writableCorked === 0) {
      socket.cork();
      setImmediate(() => socket.uncork());
    }
    socket.write(frame);
  }

  readonly #onResponse = ({ opaque, code, isResponse }: Command): void => {
    if (isResponse) this.#finish(opaque, code === responseCodes.success ? done : `response code ${code}`);
  };

  #expire(): void {
    const oldestMs = performance.now() - sendTimeoutMs;
    for (const [opaque, { sentMs }] of this.#attempts) {
      if (sentMs > oldestMs) return;
      this.#finish(opaque, timedOut);
    }
  }

  #finish(opaque: number, outcome: Outcome): void {
    this.#attempts.get(opaque)?.finish(outcome);
    this.#attempts.delete(opaque);
  }
}
