import { mapDone, refused, type Checked, type Outcome } from '../../../errors/outcome.ts';
import { memoryBudget } from '../../../net/memory/budget.ts';
import type { ClientContext } from '../context.ts';
import type { Destination, Message, SendCallback } from '../contracts.ts';
import { destinationLimits } from '../limits.ts';
import { sizeOf, toStorable } from '../stored/encode.ts';
import { findTarget, type Target } from '../targets.ts';
import type { OpenTransaction } from '../transaction.ts';
import { DestinationMap } from './destination-map.ts';
import { withDuplicateId } from './extensions.ts';
import { QueueKeeper } from './queue-keeper.ts';
import { TopicWriter } from './topic-writer.ts';

interface Send {
  readonly destination: Destination;
  readonly message: Message;
  readonly bytes: number;
  readonly callback: SendCallback;
  readonly transaction: OpenTransaction | undefined;
}

/** Routes one connection's messages, in order, to their topics or transactions. */
export class Producer {
  readonly #context: ClientContext;
  readonly #queues: QueueKeeper;
  readonly #onReady: () => void;
  /** The recently used destinations. */
  readonly #targets = new DestinationMap<Checked<Target>>();
  readonly #writers = new Map<string, TopicWriter>();
  /** The sends that wait for the lookup of their own destination or of an earlier send's. */
  #unrouted: Send[] = [];
  #routing: Promise<void> | undefined;
  #pendingBytes = 0;
  #isFull = false;

  constructor(context: ClientContext, onReady: () => void) {
    this.#context = context;
    this.#queues = new QueueKeeper(context);
    this.#onReady = onReady;
  }

  get isFull(): boolean {
    return this.#isFull;
  }

  async open(destination: Destination): Promise<Outcome<null>> {
    this.#queues.reset();
    return mapDone(await this.#lookUp(destination), () => null);
  }

  send(destination: Destination, message: Message, then: SendCallback, transaction?: OpenTransaction): void {
    const bytes = sizeOf(message);
    this.#pendingBytes += bytes;
    memoryBudget.add('sends', bytes);
    this.#isFull ||=
      this.#pendingBytes >= destinationLimits.pendingSendBytes ||
      memoryBudget.pausesSender(this.#pendingBytes);
    const callback: SendCallback = (outcome) => {
      if (outcome.kind === 'refused') {
        this.forget(destination);
        transaction?.abort(outcome);
      }
      then(outcome);
      this.#finished(bytes);
    };
    const send = { destination, message, bytes, callback, transaction };
    const target = this.#routing === undefined ? this.#targets.get(destination) : undefined;
    if (target !== undefined) return this.#route(send, target);
    this.#unrouted.push(send);
    this.#routing ??= Promise.resolve()
      .then(() => this.#routeWaiting())
      .catch(this.#context.onInternalError);
    transaction?.waitFor(this.#routing);
  }

  forget({ name }: Destination): void {
    this.#targets.delete(name);
  }

  /** Empties the caches, so that they stay small and a deleted or changed destination is noticed. */
  tick(): void {
    this.#queues.tick();
    this.#targets.clear();
    for (const [topic, { running }] of this.#writers) if (running === undefined) this.#writers.delete(topic);
  }

  /** Resolves when all sends have an outcome. */
  async flush(): Promise<void> {
    await this.#routing;
    for (const { running } of this.#writers.values()) await running;
  }

  async #lookUp(destination: Destination): Promise<Checked<Target>> {
    const target = await findTarget(this.#context, destination);
    // No message has been sent, so the send is refused even if it is unknown whether the topic was created.
    if (target.kind === 'unknown') return refused('NO_LEADER', target.message);
    if (target.kind === 'refused') return target;
    this.#targets.set(destination, target);
    if (destination.kind === 'queue' && target.value.tag === undefined)
      this.#queues.keep(target.value, destination.isDeclared);
    this.#context.tracked.produces(target.value.topic);
    return target;
  }

  async #routeWaiting(): Promise<void> {
    while (this.#unrouted.length > 0) {
      const sends = this.#unrouted;
      this.#unrouted = [];
      // Unlike the cache, this map includes refusals, so a missing destination is looked up only once for these sends.
      const found = new DestinationMap<Checked<Target>>();
      for (const send of sends) {
        const { destination } = send;
        const target =
          found.get(destination) ?? this.#targets.get(destination) ?? (await this.#lookUp(destination));
        found.set(destination, target);
        this.#route(send, target);
      }
    }
    this.#routing = undefined;
  }

  #route({ destination, message, bytes, callback, transaction }: Send, target: Checked<Target>): void {
    if (target.kind === 'refused') return callback(target);
    const { topic } = target.value;
    const storable = toStorable(
      message,
      target.value,
      destination.kind === 'topic' ? this.#context.connectionId : '',
      this.#context.wallMs(),
    );
    if (storable.kind === 'refused') return callback(storable);
    const stored = withDuplicateId(storable.value, destination, message.duplicateId);
    if (transaction !== undefined) return callback(transaction.add(topic, stored, bytes));
    let writer = this.#writers.get(topic);
    if (writer === undefined)
      this.#writers.set(topic, (writer = new TopicWriter(this.#context, target.value)));
    return writer.add(stored, callback);
  }

  #finished(bytes: number): void {
    this.#pendingBytes -= bytes;
    memoryBudget.add('sends', -bytes);
    if (!this.#isFull || this.#pendingBytes > destinationLimits.pendingSendBytes / 2) return;
    if (memoryBudget.pausesSender(this.#pendingBytes)) return;
    this.#isFull = false;
    this.#onReady();
  }
}
