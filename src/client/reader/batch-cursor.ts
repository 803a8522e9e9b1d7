import { performance } from 'node:perf_hooks';
import type { MessageRun } from '../wire/message-run.ts';
import type { LazyMessage } from './lazy-message.ts';
import { sliceMs, type Cursor, type PageHost, type Queue } from './page-cursor.ts';
import type { BatchMessage } from './reader.ts';

/** A batch ends at either limit. The size limit bounds the memory of bodies that expand when they are decompressed. */
const batchMax = { messages: 1024, bytes: 4 << 20 } as const;

/** Passes the messages of one page to the application as arrays, in time slices. */
export class BatchCursor<Out> implements Cursor<readonly BatchMessage<Out>[]> {
  readonly #runs: readonly MessageRun[];
  readonly #host: PageHost<Out>;
  #nextRun = 0;
  #index = 0;
  #untilMs = 0;
  /** The offset that each queue reaches when the application has processed the current batch. */
  readonly #ends = new Map<Queue, number>();
  isDone = false;

  constructor(runs: readonly MessageRun[], host: PageHost<Out>) {
    this.#runs = runs;
    this.#host = host;
  }

  startSlice(): this {
    this.#untilMs = performance.now() + sliceMs;
    return this;
  }

  take(): BatchMessage<Out>[] | Promise<BatchMessage<Out>[]> | undefined {
    for (;;) {
      for (const [queue, offset] of this.#ends) queue.offset = offset;
      this.#ends.clear();
      this.isDone = this.#nextRun === this.#runs.length;
      if (this.isDone || this.#host.isStopped || performance.now() >= this.#untilMs) return undefined;
      const messages = this.#fill();
      if (messages.length > 0) return this.#host.decoder.prepare(messages);
    }
  }

  #fill(): LazyMessage<Out>[] {
    const { queues, decoder } = this.#host;
    const messages: LazyMessage<Out>[] = [];
    let bytes = 0;
    for (let run = this.#runs[this.#nextRun]; run !== undefined; run = this.#runs[(this.#nextRun += 1)]) {
      const { queueId, queueOffset } = run.run;
      const queue = queues.get(queueId);
      if (queue === undefined) continue;
      const count = Math.min(run.count, queue.untilOffset - queueOffset);
      const origin = decoder.originOf(run);
      let index = this.#index;
      for (; index < count && messages.length < batchMax.messages && bytes < batchMax.bytes; index += 1) {
        const message = decoder.lazy(origin, index);
        if (message === undefined) continue;
        messages.push(message);
        bytes += message.body.length;
      }
      if (index > 0) this.#ends.set(queue, queueOffset + index);
      this.#index = index < count ? index : 0;
      if (index < count) break;
    }
    return messages;
  }
}
