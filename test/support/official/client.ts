import { fork, type ChildProcess } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { soon } from '../wait.ts';
import type {
  OfficialResponse,
  Consumed,
  OfficialCall,
  OfficialCalls,
  OfficialMessage,
  SendReceipt,
  OfficialReport,
  Seen,
  OfficialSubscription,
} from './calls.ts';

/** The timeout for one call. It allows for a long poll and for the retries of a failing startup. */
const responseMs = 60_000;

/** Controls the official client in a child process. A failed call rejects with the names and messages of the client's exceptions. */
class Official {
  readonly #child: ChildProcess;
  readonly #consumed = new Map<number, Seen[]>();
  readonly #onConsumed = new Set<() => void>();
  #calls = 0;

  constructor() {
    this.#child = fork(fileURLToPath(new URL('process.js', import.meta.url)), {
      serialization: 'advanced',
    });
    // Each pending call adds listeners.
    this.#child.setMaxListeners(0);
    this.#child.on('message', (report: OfficialReport) => {
      if (report.kind !== 'consumed') return;
      const seen = this.#consumed.get(report.client) ?? [];
      this.#consumed.set(report.client, seen);
      seen.push(report.seen);
      for (const check of this.#onConsumed) check();
    });
  }

  producer(endpoints: string, topics: string[], maxAttempts?: number): Promise<number> {
    return this.call('producer', {
      endpoints,
      topics,
      ...(maxAttempts === undefined ? {} : { maxAttempts }),
    });
  }

  send(client: number, message: OfficialMessage): Promise<SendReceipt> {
    return this.call('send', { client, message });
  }

  /** Starts a push consumer. `consumed` returns the messages that its listener has received. */
  push(endpoints: string, group: string, ...subscriptions: readonly OfficialSubscription[]): Promise<number> {
    return this.call('push', { endpoints, group, subscriptions });
  }

  simple(
    endpoints: string,
    group: string,
    awaitMs: number,
    ...subscriptions: readonly OfficialSubscription[]
  ): Promise<number> {
    return this.call('simple', { endpoints, group, subscriptions, awaitMs });
  }

  receive(client: number, max: number, invisibleMs: number): Promise<Seen[]> {
    return this.call('receive', { client, max, invisibleMs });
  }

  ack(client: number, seen: Seen): Promise<undefined> {
    return this.call('ack', { client, token: seen.token });
  }

  consumed(client: number): readonly Seen[] {
    return this.#consumed.get(client) ?? [];
  }

  /** Waits until a push consumer has received `count` messages, and returns them. */
  async untilConsumed(client: number, count: number, ms = 30_000): Promise<readonly Seen[]> {
    const all = new Promise<void>((resolve) => {
      const check = (): void => {
        if (this.consumed(client).length < count) return;
        this.#onConsumed.delete(check);
        resolve();
      };
      this.#onConsumed.add(check);
      check();
    });
    await soon(all, ms, `${count} messages at the push consumer`);
    return this.consumed(client);
  }

  async call<K extends OfficialCall>(call: K, args: OfficialCalls[K][0]): Promise<OfficialCalls[K][1]> {
    this.#calls += 1;
    const id = this.#calls;
    const listening = new AbortController();
    const response = new Promise<OfficialCalls[K][1]>((resolve, reject) => {
      const onMessage = (report: OfficialResponse<K> | Consumed): void => {
        if (report.kind === 'consumed' || report.id !== id) return;
        if (report.kind === 'result') resolve(report.value);
        else reject(new Error(report.fault));
      };
      const onExit = (): void => reject(new Error('the client process ended'));
      this.#child.on('message', onMessage).on('exit', onExit);
      listening.signal.addEventListener('abort', () => {
        this.#child.off('message', onMessage).off('exit', onExit);
      });
    });
    this.#child.send({ id, call, args });
    return soon(response, responseMs, `${call} of the official client`).finally(() => listening.abort());
  }

  stop(): void {
    this.#child.kill('SIGKILL');
  }
}

/** Shares one official client process among all tests in the calling file. */
export function sharedOfficial(): () => Official {
  let shared: Official | undefined;
  test.serial.before(() => {
    shared = new Official();
  });
  test.after.always(() => shared?.stop());
  return () => {
    if (shared === undefined) throw new Error('the official client did not start');
    return shared;
  };
}

export function bodiesOf(messages: readonly Seen[]): string[] {
  return messages.map(({ body }) => Buffer.from(body).toString());
}
