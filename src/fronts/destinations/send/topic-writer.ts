import { done, refused, type Outcome, type Refusal } from '../../../errors/outcome.ts';
import { isTransient } from '../../../errors/retry-policy.ts';
import { forRetry, type PreparedMessages } from '../../../gateway/api.ts';
import { RecordEncoder } from '../../../model/message/record-encoder.ts';
import type { ClientContext } from '../context.ts';
import type { SendCallback } from '../contracts.ts';
import type { Storable } from '../stored/encode.ts';
import { isTopicMissing, type Recreate, type Target } from '../targets.ts';
import { takeBatches } from './batches.ts';

/**
 * Stores one connection's messages to one topic. It has one request in flight, which preserves their order through retries. The
 * messages that arrive meanwhile form the next batch, so no message waits for a timer.
 */
export class TopicWriter {
  readonly #context: ClientContext;
  readonly #encoder: RecordEncoder;
  readonly #recreate: Recreate | undefined;
  #callbacks: SendCallback[] = [];
  #running: Promise<void> | undefined;
  /** Refuses the waiting messages after an outage, because each batch would otherwise wait for a timeout of its own. */
  #outage: Refusal | undefined;

  constructor(context: ClientContext, { topic, recreate }: Target) {
    this.#recreate = recreate;
    this.#context = context;
    this.#encoder = new RecordEncoder(topic);
  }

  /** Resolves when all messages have an outcome. It is undefined if they already do. */
  get running(): Promise<void> | undefined {
    return this.#running;
  }

  add({ content, envelope }: Storable, then: SendCallback): void {
    this.#encoder.add(content, envelope);
    this.#callbacks.push(then);
    this.#running ??= Promise.resolve()
      .then(() => this.#run())
      .catch(this.#context.onInternalError);
  }

  async #run(): Promise<void> {
    while (this.#callbacks.length > 0) {
      const callbacks = this.#callbacks;
      this.#callbacks = [];
      for (const { count, prepared, hasOwnId = false } of takeBatches(
        this.#encoder,
        this.#context.caller.sender,
      )) {
        const outcome =
          prepared.kind === 'done'
            ? (this.#outage ?? (await this.#send(prepared.value, hasOwnId)))
            : prepared;
        for (const then of callbacks.splice(0, count)) then(outcome);
      }
    }
    this.#outage = undefined;
    this.#running = undefined;
  }

  /** A retry has the same message ids, so the leader detects it as a duplicate. */
  async #send(messages: PreparedMessages, mayBeDuplicate: boolean): Promise<Outcome<null>> {
    const { caller, retry } = this.#context;
    let attempts = 0;
    const send = (): Promise<Outcome<unknown>> =>
      retry((limits) => {
        const isFirstAttempt = (attempts += 1) === 1;
        return caller.sender.send(
          isFirstAttempt ? messages : forRetry(messages),
          { ...limits, isFirstAttempt: isFirstAttempt && !mayBeDuplicate },
          { isNonAtomic: true },
        );
      }, messages.records.length);
    let outcome = await send();
    if (isTopicMissing(outcome) && (await this.#recreate?.())?.kind === 'done') outcome = await send();
    if (outcome.kind === 'done') return done(null);
    if (isTransient(outcome))
      this.#outage =
        outcome.kind === 'refused'
          ? outcome
          : refused('NO_LEADER', `an earlier send failed: ${outcome.message}`);
    return outcome;
  }
}
