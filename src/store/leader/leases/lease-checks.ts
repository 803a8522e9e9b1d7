import { done } from '../../../errors/outcome.ts';
import type { AckEntry, AckRequest, AckResult, Reply } from '../../api.ts';
import { parseHandle } from '../../consumers/handle.ts';
import type { Lease } from '../../consumers/progress.ts';
import type { SessionContext } from '../context.ts';
import { notLeader } from '../refusals.ts';
import { isLive } from './acks.ts';

/** Serves the requests about leases that write nothing to the log. */
export class LeaseCheckProcessor {
  readonly #context: SessionContext;

  constructor(context: SessionContext) {
    this.#context = context;
  }

  /** Reports which receipt handles are still valid. Consumers use this check to detect that their consumer group was reset. */
  check(request: AckRequest, reply: Reply<AckResult>): void {
    this.#context.reads.read(reply, () =>
      done(
        request.entries
          .flatMap((entry) => this.#find(request, entry))
          .map((lease) => (lease === undefined ? 'invalid' : 'ok')),
      ),
    );
  }

  /** Records that a front holds these messages. */
  confirm(request: AckRequest, reply: Reply<null>): void {
    const { clients, clock, closed } = this.#context;
    if (closed) return reply(notLeader);
    const nowMs = clock();
    for (const entry of request.entries)
      for (const lease of this.#find(request, entry)) if (lease !== undefined) clients.confirm(lease, nowMs);
    return reply(done(null));
  }

  /** Returns each message's lease, or undefined if its receipt handle is no longer valid. */
  #find({ group, topic }: AckRequest, { handle: text, count = 1 }: AckEntry): (Lease | undefined)[] {
    const { state, relocation, clock } = this.#context;
    const handle = parseHandle(text);
    const progress = relocation.owns(topic, handle)
      ? state.topics.get(topic)?.progress(group, handle.queueId)
      : undefined;
    const nowMs = clock();
    return Array.from({ length: count }, (_, index) => {
      const lease = handle && progress?.leases.get(handle.offset + index);
      return handle !== undefined && lease !== undefined && isLive(lease, handle, nowMs) ? lease : undefined;
    });
  }
}
