import { command } from '../../../../errors/command.ts';
import { hasDeliveryLimits, type ReachedLimit } from '../../../../model/groups.ts';
import { countsAsLag } from '../../../../model/resource-key.ts';
import type { Command } from '../../../commands/commands.ts';
import type { TopicState } from '../../../topics/topics.ts';
import type { Claim, NamedClaim } from './share.ts';
import { rateUnits, Throttle, type GroupClaims, type ThrottleParts } from './throttle.ts';

/** One leader's claims, by consumer group. */
export type ClaimReport = ReadonlyMap<string, GroupClaims>;

/** Another broker group's response in one round. */
export interface PeerClaims {
  readonly brokerGroup: string;
  /** Its latest report, or undefined if it has sent none in this term. */
  readonly report: ClaimReport | undefined;
  /** Whether it has been unreachable for so long that the others continue without it. */
  readonly isLost: boolean;
}

const noticesMax = 16;

/** Holds a `Throttle` for each consumer group that has a delivery rate or an in-flight limit. */
export class Throttles {
  /** Whether the cluster has other broker groups, with which this leader must share the limits. */
  isShared = false;
  readonly #parts: ThrottleParts;
  readonly #sinceMs: number;
  readonly #byGroup = new Map<string, Throttle>();

  constructor(parts: ThrottleParts) {
    this.#parts = parts;
    this.#sinceMs = parts.elapsedMs();
    for (const group of parts.state.groups.configured.keys()) this.#update(group);
  }

  /** Returns undefined if the consumer group has no limits. They do not apply to the group's own dead letters. */
  of({ topic, group }: { readonly topic: TopicState; readonly group: string }): Throttle | undefined {
    const throttle = this.#byGroup.size === 0 ? undefined : this.#byGroup.get(group);
    return throttle !== undefined && countsAsLag(topic.config.name, group) ? throttle : undefined;
  }

  /** A command that frees a slot serves the waiting receives as soon as it is applied, instead of on the next tick. */
  onCommand(applied: Command): void {
    if (applied.kind === 'changeGroup') this.#update(applied.change.group);
    if (this.#byGroup.size === 0 || !('group' in applied)) return;
    const throttle = this.#byGroup.get(applied.group);
    if (throttle === undefined) return;
    throttle.leasesChanged();
    for (const receives of throttle.blocked)
      if (receives.isAwaited && !receives.topic.deleted) this.#parts.state.touched.add(receives.topic);
      else throttle.blocked.delete(receives);
  }

  /** Lists the queues whose messages wait because of the consumer group's own limits. */
  limitsOf(topic: TopicState, group: string): ReachedLimit[] {
    const key = this.of({ topic, group })?.reached;
    if (key === undefined) return [];
    const nowMs = this.#parts.clock();
    return topic.queueIds.flatMap((queueId) => {
      const { next = 0, waiting = 0, nextExpiryMs = Infinity } = topic.progress(group, queueId) ?? {};
      const waits = next < topic.maxOffset(queueId) || waiting > 0 || nextExpiryMs <= nowMs;
      return waits ? { topic: topic.config.name, queueId, key } : [];
    });
  }

  /** The limits are intended, so they must not fail a health check. */
  notices(): string[] {
    return [...this.#byGroup]
      .flatMap(([group, { reached }]) =>
        reached === undefined
          ? []
          : `messages of consumer group ${group} wait because of its ${reached} setting; see ${command`flotilla group describe ${group}`}`,
      )
      .slice(0, noticesMax);
  }

  get report(): ClaimReport {
    return new Map(this.#consuming().map(([group, { claims }]) => [group, claims]));
  }

  /**
   * Starts a round of `Share`. Returns the function that ends it, which must be called with reports that were requested afterwards.
   * Returns undefined if no limited consumer group uses this broker group.
   */
  propose(): ((peers: readonly PeerClaims[]) => void) | undefined {
    const throttles = this.#consuming();
    if (throttles.length === 0) return undefined;
    for (const [, throttle] of throttles) throttle.propose();
    return (peers) => {
      for (const [group, throttle] of throttles)
        throttle.confirm(peers.flatMap((peer) => this.#claimsOf(peer, group, peers.length + 1) ?? []));
    };
  }

  /** A lost broker group keeps at most an equal part, because its consumers may still be working. */
  #claimsOf(
    { brokerGroup, report, isLost }: PeerClaims,
    group: string,
    parts: number,
  ): GroupClaims<NamedClaim> | undefined {
    const claims = report?.get(group);
    if (report !== undefined && claims === undefined) return undefined;
    const { maxInFlight = 0, maxDeliveryRate = 0 } = this.#parts.state.groups.settings(group);
    const named = (claim: Claim | undefined, limit: number): NamedClaim => {
      if (!isLost && claim !== undefined) return { brokerGroup, ...claim };
      const claimed = Math.min(claim?.claimed ?? limit, Math.floor(limit / parts));
      return { brokerGroup, wanted: claimed, claimed, turn: 0 };
    };
    return {
      inFlight: named(claims?.inFlight, maxInFlight),
      rate: named(claims?.rate, maxDeliveryRate * rateUnits),
    };
  }

  #consuming(): [string, Throttle][] {
    return [...this.#byGroup].filter(([, { isConsuming }]) => isConsuming);
  }

  #update(group: string): void {
    if (!hasDeliveryLimits(this.#parts.state.groups.settings(group))) this.#byGroup.delete(group);
    else if (!this.#byGroup.has(group))
      this.#byGroup.set(group, new Throttle(this.#parts, group, this.#sinceMs, () => this.isShared));
  }
}
