import { Jvm } from '../support/jvm.ts';
import type { SizedTopic } from '../support/sdk-transfers.ts';
import type { Limits, Transfer } from '../support/transfer.ts';

/** A JVM that runs `KafkaLoad.java` against one cluster. It stays warm between commands. */
export class KafkaLoad implements AsyncDisposable {
  readonly #jvm: Jvm;

  private constructor(jvm: Jvm) {
    this.#jvm = jvm;
  }

  static async start(address: string): Promise<KafkaLoad> {
    return new KafkaLoad(await Jvm.start('kafka', 'KafkaLoad', [address]));
  }

  /** Creates a topic with 8 partitions and 3 replicas. With `fsync`, each replica syncs every batch. */
  async createTopic(name: string, { fsync = false } = {}): Promise<void> {
    await this.#jvm.run('create', name, String(fsync));
  }

  async deleteTopic(name: string): Promise<void> {
    await this.#jvm.run('delete', name);
  }

  /** Sends in batches of 256 KiB with `acks=all`. The measured time ends with the last acknowledgement. */
  send(topic: SizedTopic, limits: Limits): Promise<Transfer> {
    return this.#transfer('send', topic, limits);
  }

  /** Reads a backlog from its oldest message. The measured time starts at the first message. */
  read(topic: SizedTopic, limits: Limits): Promise<Transfer> {
    return this.#transfer('read', topic, limits);
  }

  /** Like `read`, but acquires and acknowledges the messages in a new share group. */
  share(topic: SizedTopic, limits: Limits): Promise<Transfer> {
    return this.#transfer('share', topic, limits);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#jvm[Symbol.asyncDispose]();
  }

  async #transfer(command: string, { name, bodyBytes }: SizedTopic, limits: Limits): Promise<Transfer> {
    const [messages = 0, ms = 0] = await this.#jvm.run(command, name, bodyBytes, limits.messages, limits.ms);
    return { messages, ms };
  }
}
