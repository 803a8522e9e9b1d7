import { done, type Outcome } from '../../errors/outcome.ts';
import type { GiveBackRequest } from '../../store/api.ts';
import { parseHandle } from '../../store/consumers/handle.ts';
import type { ClusterBackend } from '../backend.ts';
import type { CallLimits } from '../call-limits.ts';
import { giveBackRun } from '../operations/give-back-run.ts';
import { giveBackBatch } from '../operations/receive.ts';
import { leaseLimits } from '../../store/consumers/lease-limits.ts';

type Backend = Pick<ClusterBackend, 'call' | 'clock'>;
type Results = Outcome<readonly (readonly number[] | undefined)[]>;

interface Batch {
  readonly runs: GiveBackRequest[];
  messages: number;
  readonly results: Promise<Results>;
}

/** Combines the give-backs that one consumer starts together, such as those of one frame, into one request per queue. */
export class GiveBackBatcher {
  readonly #backend: Backend;
  readonly #open = new Map<string, Batch>();

  constructor(backend: Backend) {
    this.#backend = backend;
  }

  /** Like `giveBackRun`. A batch uses the limits of its first run. */
  async giveBack(run: GiveBackRequest, limits: CallLimits): Promise<Outcome<readonly number[]>> {
    const batch = this.#batchFor(run, limits);
    const index = batch.runs.push(run) - 1;
    batch.messages += run.count;
    const outcome = await batch.results;
    if (outcome.kind === 'unknown') return outcome;
    // After a refusal, for example by an older leader, each run gets its own result.
    const lost = outcome.kind === 'done' ? outcome.value[index] : undefined;
    return lost === undefined ? giveBackRun(this.#backend, run, limits) : done(lost);
  }

  #batchFor({ group, topic, handle, count }: GiveBackRequest, limits: CallLimits): Batch {
    const { brokerGroup, queueId } = parseHandle(handle) ?? {};
    const key = `${brokerGroup}/${queueId}`;
    const open = this.#open.get(key);
    if (open !== undefined && open.messages + count <= leaseLimits.giveBackBatch) return open;
    const runs: GiveBackRequest[] = [];
    const send = (): Results | Promise<Results> => {
      this.#open.delete(key);
      return runs.length > 1
        ? this.#backend.call(giveBackBatch, { group, topic, handle, runs }, limits)
        : done([]);
    };
    const batch = { runs, messages: 0, results: Promise.resolve().then(send) };
    this.#open.set(key, batch);
    return batch;
  }
}
