import type { QueueName } from '../../../commitlog/queue-files/queue-file.ts';
import type { ConsumeQueues } from '../../../commitlog/queues/consume-queues.ts';
import { Pacer } from '../../../runtime/pacer.ts';
import { repairConsumeQueues } from './consume-queues.ts';
import type { ScrubContext } from './context.ts';

/**
 * Verifies the ConsumeQueue files that the broker did not check at startup, and rewrites damaged ones from the log. It ignores the
 * scrubber's rate limit, because reads of a damaged queue fail in the meantime.
 */
export class IndexRepair {
  readonly #context: ScrubContext;
  readonly #queues: ConsumeQueues;
  readonly #damaged = new Set<QueueName>();
  #isVerified = false;

  constructor(context: ScrubContext, queues: ConsumeQueues, onWork: () => void) {
    this.#context = { ...context, pace: () => Promise.resolve() };
    this.#queues = queues;
    queues.onRepairNeeded = (queue) => {
      this.#damaged.add(queue);
      onWork();
    };
  }

  get hasWork(): boolean {
    return !this.#isVerified || this.#damaged.size > 0;
  }

  async run(): Promise<void> {
    try {
      // Verify all files first, so that one pass over the log repairs all queues.
      if (!this.#isVerified) await this.#verify();
    } finally {
      const damaged = [...this.#damaged];
      if (await repairConsumeQueues(this.#context, this.#queues, damaged))
        for (const queue of damaged) this.#damaged.delete(queue);
    }
  }

  async #verify(): Promise<void> {
    const pacer = new Pacer(this.#context.clock, this.#context.signal);
    for (const damaged of this.#queues.verifyFiles()) {
      if (damaged !== undefined) this.#damaged.add(damaged);
      if (pacer.isDue) await pacer.pause();
    }
    this.#isVerified = true;
  }
}
