import { done } from '../../../errors/outcome.ts';
import type { AckEntry, AckRequest, AckResult, Reply } from '../../api.ts';
import { parseHandle } from '../../consumers/handle.ts';
import type { SessionContext } from '../context.ts';
import { isLive } from './acks.ts';

/** Reports which receipt handles are still valid. Consumers use this check to detect that their consumer group was reset. */
export class LeaseCheckProcessor {
  readonly #context: SessionContext;

  constructor(context: SessionContext) {
    this.#context = context;
  }

  check(request: AckRequest, reply: Reply<AckResult>): void {
    this.#context.reads.read(reply, () =>
      done(request.entries.flatMap((entry) => this.#check(request, entry))),
    );
  }

  #check({ group, topic }: AckRequest, { handle: text, count = 1 }: AckEntry): AckResult {
    const { state, groupName, clock } = this.#context;
    const handle = parseHandle(text);
    const progress =
      handle?.brokerGroup === groupName
        ? state.topics.get(topic)?.progress(group, handle.queueId)
        : undefined;
    const nowMs = clock();
    return Array.from({ length: count }, (_, index) => {
      const lease = handle && progress?.leases.get(handle.offset + index);
      return handle !== undefined && lease !== undefined && isLive(lease, handle, nowMs) ? 'ok' : 'invalid';
    });
  }
}
