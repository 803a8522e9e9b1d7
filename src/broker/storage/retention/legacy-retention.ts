import type { Boundary } from '../../../commitlog/read/log-facts.ts';
import type { RetentionSettings } from '../../../config/types.ts';
import { oldestUnconsumed } from '../../../store/queues/unconsumed.ts';
import type { TrustedTime } from './clock-fence.ts';
import type { RetentionView } from './retention-policy.ts';
import { storePendingAgain, type FloorLeader, type RetentionDeps } from './context.ts';
import type { FloorLimits } from './floor-limits.ts';

/** Retention in data formats 1 to 6. Deleting a segment deletes its messages, so the floor waits for the oldest unconsumed one. */
export class LegacyRetention {
  readonly #deps: RetentionDeps;
  readonly #limits: FloorLimits;
  #waitsFor = '';

  constructor(deps: RetentionDeps, limits: FloorLimits) {
    this.#deps = deps;
    this.#limits = limits;
  }

  async run(leader: FloorLeader, time: TrustedTime): Promise<void> {
    const { log, store, settings } = this.#deps;
    const boundaries = log.boundaries();
    const [first] = boundaries;
    // Do nothing if the log has only one segment, or if the segments below the last decided floor have not been deleted yet.
    if (first === undefined || store.state.floor.position >= first.position) return;
    if (boundaries.length <= settings.minSegments) return;
    const view = await this.#view(boundaries, time);
    if (nextLegacyFloor(settings, view) === undefined) return;
    const oldest = await oldestUnconsumed(store, first.position);
    const floor = nextLegacyFloor(settings, { ...view, unconsumedFrom: oldest.position });
    this.#logWait(floor === undefined ? `${oldest.group} on ${oldest.topic}` : '');
    if (floor === undefined) return;
    if (!(await storePendingAgain(leader, floor.position))) return;
    await new Promise((resolve) => leader.advanceLegacyFloor(floor, resolve));
    this.#limits.spendAllowance(boundaries.indexOf(floor) + 1);
  }

  async #view(
    boundaries: readonly Boundary[],
    { now, doubt, timeline }: TrustedTime,
  ): Promise<RetentionView> {
    const { log, store, segmentBytes, settings } = this.#deps;
    const short = this.#deps.spaceShort();
    const oldBeforeMs = doubt === undefined ? now.wallMs - settings.maxAgeMs : -Infinity;
    return {
      boundaries,
      segmentBytes,
      end: log.stats.endPosition,
      oldTo: await this.#limits.oldTo(boundaries, oldBeforeMs, timeline),
      spaceShort: short,
      segmentsMax: short ? Number.MAX_SAFE_INTEGER : this.#limits.refillAllowance(now.monotonicMs),
      indexMax: Math.min(
        store.persistedIndex,
        short ? Number.MAX_SAFE_INTEGER : this.#limits.needed(boundaries, now),
      ),
      unconsumedFrom: Number.MAX_SAFE_INTEGER,
      pendingBytes: store.state.delays.bytes + store.state.transactions.messages.bytes,
      oldestPendingBytes: short ? this.#limits.pendingBytesBelow(boundaries[0]?.position ?? 0) : Infinity,
    };
  }

  #logWait(waitsFor: string): void {
    if (waitsFor === this.#waitsFor) return;
    this.#waitsFor = waitsFor;
    if (waitsFor !== '')
      this.#deps.logger.info(
        { waitsFor },
        'old segments are kept because a consumer group or session has not consumed them',
      );
  }
}

/** Returns the segment boundary below which retention should delete the log, or undefined if nothing should be deleted now. */
export function nextLegacyFloor(settings: RetentionSettings, view: RetentionView): Boundary | undefined {
  const { boundaries, end, oldTo, spaceShort, segmentBytes } = view;
  const { maxBytes, minSegments } = settings;
  // The active segment and the `minSegments` before it are always kept.
  const mayGo = Math.min(boundaries.length - minSegments, view.segmentsMax);
  // Delayed messages and open transactions are rewritten before their segment is deleted. If they make up most of the log,
  // deleting segments would rewrite them repeatedly and free little space.
  const gains = 2 * view.pendingBytes <= end - ((boundaries[0]?.position ?? end) - segmentBytes);
  const oldestGains = gains || 2 * (view.oldestPendingBytes ?? Infinity) <= segmentBytes;
  const due = ({ position }: Boundary, i: number): boolean =>
    position <= oldTo ||
    (gains && end - (position - segmentBytes) > maxBytes) ||
    (oldestGains && spaceShort && i === 0);
  return boundaries
    .slice(0, Math.max(0, mayGo))
    .findLast(
      (boundary, i) =>
        boundary.index <= view.indexMax && boundary.position <= view.unconsumedFrom && due(boundary, i),
    );
}
