import { refused, type Refusal } from '../../../errors/outcome.ts';
import { MultiMap } from '../../../model/util/multi-map.ts';
import type { ReceiveRequest } from '../../api.ts';
import { leaseLimits } from '../../consumers/lease-limits.ts';
import type { WaitingReceive } from './group-receives.ts';

export const streamReplaced = refused(
  'RESOURCE_LOCKED',
  'a stream with the same resume_id and a higher resume_epoch has replaced this one',
);

/**
 * Finds the requests of a consume stream that its client has replaced. That stream may be half-open on another server, and would
 * then keep leasing messages that the client never receives. A resume id includes its user, so no user can end another's stream.
 */
export class StreamFence {
  readonly #waiting = new MultiMap<string, WaitingReceive>();
  /** The highest epoch of each resumed stream that has made a request since the last `prune`, and in the period before it. */
  #epochs = new Map<string, number>();
  #earlierEpochs = new Map<string, number>();

  add(entry: WaitingReceive): void {
    const { request } = entry.waiting;
    if (request.epoch !== undefined) this.#waiting.add(resumeIdOf(request), entry);
  }

  delete(entry: WaitingReceive): void {
    const { request } = entry.waiting;
    if (request.epoch !== undefined) this.#waiting.delete(resumeIdOf(request), entry);
  }

  refusal(request: ReceiveRequest): Refusal | undefined {
    if (request.epoch === undefined) return undefined;
    const id = resumeIdOf(request);
    const highest = this.#epochs.get(id) ?? this.#earlierEpochs.get(id) ?? 0;
    return request.epoch < highest ? streamReplaced : undefined;
  }

  /** Records the epoch of a request that has not been refused, and returns the waiting requests of the consumer's older streams. */
  record(request: ReceiveRequest): readonly WaitingReceive[] {
    const { epoch = 0 } = request;
    if (epoch <= 1) return [];
    const id = resumeIdOf(request);
    if (this.#epochs.size < leaseLimits.clients) this.#epochs.set(id, epoch);
    return [...this.#waiting.get(id)].filter(({ waiting }) => (waiting.request.epoch ?? epoch) < epoch);
  }

  prune(): void {
    [this.#earlierEpochs, this.#epochs] = [this.#epochs, new Map<string, number>()];
  }
}

/** A stream's attempt ids have the form `RESUME_ID.BATCH`. */
function resumeIdOf({ attemptId }: ReceiveRequest): string {
  return attemptId.slice(0, attemptId.lastIndexOf('.'));
}
