import { done } from '../../../errors/outcome.ts';
import type { AckRequest, AckResult, Reply } from '../../api.ts';
import type { Lease } from '../../consumers/progress.ts';
import type { LeaderContext } from '../context.ts';
import { notLeader } from '../refusals.ts';
import { invalidResults, runsOf, type AckRun } from './ack-runs.ts';
import { isLive } from './acks.ts';

/** Serves the requests about leases that write nothing to the log. */
export class LeaseCheckProcessor {
  readonly #context: LeaderContext;

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  /** Reports which receipt handles are still valid. Consumers use this check to detect that their consumer group was reset. */
  check(request: AckRequest, reply: Reply<AckResult>): void {
    this.#context.reads.readTopic(request.topic, reply, () => {
      const runs = runsOf(request.entries);
      const results = invalidResults(runs);
      for (const run of runs)
        this.#forEachLive(request, run, (_lease, from, to) => results.fill('ok', from, to));
      return done(results);
    });
  }

  /** Records that a front holds these messages. */
  confirm(request: AckRequest, reply: Reply<null>): void {
    const { clients, clock, closed } = this.#context;
    if (closed) return reply(notLeader);
    const nowMs = clock();
    for (const run of runsOf(request.entries))
      this.#forEachLive(request, run, (lease) => clients.confirm(lease, nowMs));
    return reply(done(null));
  }

  /** Visits each lease for which the run's receipt handle is still valid, with the positions of its messages in the request. */
  #forEachLive(
    { group, topic }: AckRequest,
    { handle, position, count }: AckRun,
    visit: (lease: Lease, from: number, to: number) => void,
  ): void {
    const { state, relocation, clock } = this.#context;
    if (!relocation.owns(topic, handle)) return;
    const leases = state.topics.get(topic)?.progress(group, handle.queueId)?.leases;
    if (leases === undefined) return;
    const nowMs = clock();
    const shift = position - handle.offset;
    for (let offset = handle.offset, end = offset; offset < handle.offset + count; offset = end) {
      const lease = leases.get(offset);
      end = leases.runEnd(offset, handle.offset + count);
      if (lease !== undefined && isLive(lease, handle, nowMs)) visit(lease, offset + shift, end + shift);
    }
  }
}
