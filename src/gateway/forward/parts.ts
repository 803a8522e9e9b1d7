import type { Outcome } from '../../errors/outcome.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { CallLimits } from '../call-limits.ts';
import type { CallRequest } from './call.ts';
import type { LeaderCalls } from './leader-calls.ts';
import type { Outages } from './outages.ts';

/**
 * The minimum time that a call waits for a broker group that the cluster view shows as leaderless. The view may lag, so this time
 * lets the gateway ask the broker group's own brokers for a new leader.
 */
const leaderHintMs = 200;

interface PartCallsDeps {
  readonly clock: Clock;
  readonly calls: LeaderCalls;
  readonly outages: Outages;
}

/**
 * Calls a broker group on behalf of a caller that accepts a partial result. The call returns 'missing' instead of waiting if the
 * broker group has been leaderless for longer than an election takes.
 */
export class PartCalls {
  readonly #deps: PartCallsDeps;

  constructor(deps: PartCallsDeps) {
    this.#deps = deps;
  }

  async call<Req, Res>(what: CallRequest<Req, Res>, limits: CallLimits): Promise<Outcome<Res> | 'missing'> {
    const { clock, calls, outages } = this.#deps;
    if (limits.failsFast === true) {
      const outcome = await calls.call(what, limits);
      return isLeaderless(outcome) && !calls.hasLeader(what.group) ? 'missing' : outcome;
    }
    const giveUpAtMs = outages.timeoutDeadline(what.group);
    if (giveUpAtMs === undefined) return calls.call(what, limits);
    const deadlineMs = Math.min(limits.deadlineMs, Math.max(giveUpAtMs, clock.monotonicMs() + leaderHintMs));
    const outcome = await calls.call(what, { ...limits, deadlineMs });
    return isLeaderless(outcome) && deadlineMs >= giveUpAtMs ? 'missing' : outcome;
  }
}

function isLeaderless(outcome: Outcome<unknown>): boolean {
  return outcome.kind === 'refused' && outcome.code === 'NO_LEADER';
}
