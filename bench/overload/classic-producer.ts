import { connect, type Socket } from 'node:net';
import { sendMessage } from '../../src/classic-client/requests/produce.ts';
import { splitAddress } from '../../src/net/address.ts';
import { responseCodes } from '../../src/proto/remoting/codes.ts';
import { encodeCommand, type Command } from '../../src/proto/remoting/command.ts';
import { FrameReader } from '../../src/proto/remoting/frame-reader.ts';
import { classicHeader } from '../support/classic-header.ts';
import { done, sendTimeoutMs, timedOut, withRetries } from './client.ts';
import type { Client, Outcome, Producer } from './client.ts';

const sweepMs = 20;

/**
 * Sends over one classic connection. `ClassicClient` creates a timer for each attempt and an exception for each failure, so it costs
 * more than the broker that it should overload.
 */
export class ClassicProducer implements Client {
  disconnects = 0;
  readonly #producer: Producer;
  readonly #socket: Socket;
  /** By request id, oldest first. */
  readonly #attempts = new Map<number, { readonly sentMs: number; finish(outcome: Outcome): void }>();
  readonly #timer = setInterval(() => this.#expire(), sweepMs);
  #opaque = 0;

  constructor(producer: Producer) {
    this.#producer = producer;
    const reader = new FrameReader();
    this.#socket = connect({ ...splitAddress(producer.broker.clientAddress), noDelay: true })
      .on('data', (chunk: Buffer) => reader.push(chunk, this.#onResponse))
      .on('error', () => undefined)
      .on('close', () => this.disconnects++);
  }

  request(): Promise<Outcome> {
    const { topic, body, attempts } = this.#producer;
    const { code, fields } = sendMessage({ producerGroup: 'producers', topic, queueId: -1 }, { body });
    return withRetries(attempts, () => {
      const opaque = ++this.#opaque;
      // Like RocketMQ's clients, it sets a new born time for each attempt.
      this.#write({ ...classicHeader, code, opaque, fields: { ...fields, g: String(Date.now()) }, body });
      return new Promise((finish) => this.#attempts.set(opaque, { sentMs: performance.now(), finish }));
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer);
    this.#socket.destroy();
    return Promise.resolve();
  }

  #write(command: Command): void {
    const socket = this.#socket;
    if (socket.writableCorked === 0) {
      socket.cork();
      setImmediate(() => socket.uncork());
    }
    socket.write(encodeCommand(command));
    socket.write(command.body);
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
