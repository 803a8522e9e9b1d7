import { setTimeout as sleep } from 'node:timers/promises';
import { json, topic, type Flotilla } from '../../../src/client/index.ts';
import { eventually } from '../../support/wait.ts';

const limits = { timeoutMs: 60_000 };
const kinds = { plain: 'NORMAL', ordered: 'FIFO', payments: 'TRANSACTION', calls: 'NORMAL' } as const;

/** Uses every kind of stream of one client, and records each deviation from exactly-once, in-order delivery. */
export class Traffic {
  readonly faults: string[] = [];
  /** The number of values that were sent to each topic. */
  rounds = 0;
  readonly #client: Flotilla;
  readonly #prefix: string;
  readonly #received: Record<'plain' | 'ordered' | 'payments' | 'read', number[]> = {
    plain: [],
    ordered: [],
    payments: [],
    read: [],
  };
  readonly #stopped = new AbortController();
  readonly #sending: Promise<void>;
  readonly #finishing = new AbortController();

  static async start(admin: Flotilla['admin'], client: Flotilla, prefix: string): Promise<Traffic> {
    for (const [name, type] of Object.entries(kinds))
      await admin.createTopic({ name: prefix + name, type, queues: 1 }, limits);
    return new Traffic(client, prefix);
  }

  private constructor(client: Flotilla, prefix: string) {
    this.#client = client;
    this.#prefix = prefix;
    const { signal } = this.#stopped;
    for (const name of ['plain', 'ordered', 'payments'] as const) {
      const consumer = client.consumer(prefix + name, { group: prefix + name, signal });
      void consumer
        .run(async ({ value, attempt }) => {
          if (attempt > 1) this.faults.push(`${name} ${value.toString()} was redelivered`);
          this.#received[name].push(Number(value.toString()));
          // Some messages are in progress at every renewal.
          await sleep(name === 'ordered' ? 0 : 100);
        })
        .catch(this.#fail);
    }
    const responder = client.consumer(`${prefix}calls`, { group: `${prefix}calls`, signal });
    void responder
      .run(async (request) => void (await request.reply(request.value, limits)))
      .catch(this.#fail);
    void this.#read().catch(this.#fail);
    this.#sending = this.#send().catch(this.#fail);
  }

  /** Resolves when one more value has been sent to every topic. */
  async progress(): Promise<void> {
    const wanted = this.rounds + 2;
    await eventually(120_000, () => this.rounds >= wanted || this.faults.length > 0, 'the client sends');
  }

  /** Stops sending, waits for all messages, and returns the faults. */
  async finish(): Promise<readonly string[]> {
    this.#finishing.abort();
    await this.#sending;
    const lists = Object.entries(this.#received);
    const hasAll = (): boolean => lists.every(([, values]) => new Set(values).size >= this.rounds);
    await eventually(120_000, () => hasAll() || this.faults.length > 0, 'all messages arrive');
    const faults = [...this.faults];
    this.#stopped.abort();
    for (const [name, values] of lists) {
      const sorted = name === 'ordered' || name === 'read' ? values : values.toSorted((a, b) => a - b);
      if (sorted.some((value, at) => value !== at)) faults.push(`${name} received ${values.join()}`);
    }
    return faults;
  }

  readonly #fail = (error: unknown): void => void this.faults.push(String(error));

  async #read(): Promise<void> {
    const options = { follow: true, signal: this.#stopped.signal };
    for await (const { value } of this.#client.reader(`${this.#prefix}plain`, options))
      this.#received.read.push(Number(value.toString()));
  }

  async #send(): Promise<void> {
    const [client, prefix] = [this.#client, this.#prefix];
    const transactions = client.transactions(topic(`${prefix}payments`, json<number>()), () => 'unknown');
    for (; !this.#finishing.signal.aborted; this.rounds += 1) {
      const value = String(this.rounds);
      const [reply] = await Promise.all([
        client.request(`${prefix}calls`, value, limits),
        client.send(`${prefix}plain`, value, limits),
        client.send(`${prefix}ordered`, value, { messageGroup: 'one', ...limits }),
        transactions.run(this.rounds, () => Promise.resolve(), limits),
        sleep(100),
      ]);
      if (reply.body.toString() !== value) this.faults.push(`request ${value} got another reply`);
    }
  }
}
