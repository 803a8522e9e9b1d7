import type { Socket } from 'node:net';
import { attemptsMax, heldBack, sendTimeoutMs, timedOut } from './client.ts';
import type { Client, Outcome } from './client.ts';

/** The default limit of unacknowledged messages in the Eclipse Paho client for Java. */
const windowSize = 10;
/** These clients do not retry, so one attempt gets the time of all the attempts of the others. */
const timeoutMs = attemptsMax * sendTimeoutMs;
const reconnectMs = 1000;

export interface ChannelListener {
  onReady(): void;
  /** Messages are numbered from 0 on each connection. */
  onSettled(sequence: number, outcome: Outcome): void;
}

/** One connection of a protocol that acknowledges each message. */
export interface Channel {
  readonly socket: Socket;
  /** Returns false, and writes nothing, if the protocol's flow control forbids the message. */
  write(sequence: number): boolean;
}

/**
 * A producer that the broker slows down instead of refusing it. A message's timeout starts when the client writes it, and the
 * message occupies the window until the broker settles it, even after the timeout.
 */
export class WindowedClient implements Client {
  disconnects = 0;
  readonly #open: (listener: ChannelListener) => Channel;
  readonly #unsettled = new Map<number, (outcome: Outcome) => void>();
  #channel: Channel | undefined;
  #reconnect: NodeJS.Timeout | undefined;
  #isReady = false;
  #sequence = 0;

  private constructor(open: (listener: ChannelListener) => Channel) {
    this.#open = open;
  }

  static async connect(open: (listener: ChannelListener) => Channel): Promise<Client> {
    const client = new WindowedClient(open);
    if (await new Promise<boolean>((resolve) => client.#connect(resolve))) return client;
    await client[Symbol.asyncDispose]();
    throw new Error('the broker closed the connection of a new producer');
  }

  request(): Promise<Outcome> {
    if (!this.#isReady) return Promise.resolve('disconnected');
    if (this.#unsettled.size >= windowSize || this.#channel?.write(this.#sequence) !== true)
      return Promise.resolve(heldBack);
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, timeoutMs, timedOut);
      this.#unsettled.set(this.#sequence++, (outcome) => {
        clearTimeout(timer);
        resolve(outcome);
      });
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    clearTimeout(this.#reconnect);
    this.#channel?.socket.destroy();
    this.#channel = undefined;
    return Promise.resolve();
  }

  #connect(report: (isReady: boolean) => void = () => undefined): void {
    this.#sequence = 0;
    this.#channel = this.#open({
      onReady: () => report((this.#isReady = true)),
      onSettled: (sequence, outcome) => {
        this.#unsettled.get(sequence)?.(outcome);
        this.#unsettled.delete(sequence);
      },
    });
    this.#channel.socket
      .on('error', () => undefined)
      .once('close', () => {
        report((this.#isReady = false));
        for (const settle of this.#unsettled.values()) settle('disconnected');
        this.#unsettled.clear();
        if (this.#channel === undefined) return;
        this.disconnects++;
        this.#reconnect = setTimeout(() => this.#connect(), reconnectMs);
      });
  }
}
