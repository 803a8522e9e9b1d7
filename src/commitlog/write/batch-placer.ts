import { FlotillaError } from '../../errors/flotilla-error.ts';
import { dataFormats } from '../../model/data-formats.ts';
import type { GroupConfig } from '../../raft/core/types.ts';
import type { BatchInfo } from '../../raft/driver/raft-log.ts';
import { batchBytesMax, earlyEndPositionMax, placeBatch, segmentBase } from '../format/geometry.ts';
import type { LogFacts } from '../read/log-facts.ts';

/**
 * Chooses the position of each new batch. Only the leader decides to end a segment before it is full. Followers take the position
 * from the batch header, so their settings and disk sizes cannot make the logs differ (S36).
 */
export class BatchPlacer {
  /** Once the active segment holds this many bytes, the next entry that this broker creates starts a new segment. */
  targetBytes = Infinity;
  readonly #facts: LogFacts;
  readonly #floorConfig: () => GroupConfig;
  #endingBase: number | undefined;

  constructor(facts: LogFacts, floorConfig: () => GroupConfig) {
    this.#facts = facts;
    this.#floorConfig = floorConfig;
  }

  /** The start position of the active segment. */
  get activeBase(): number {
    return segmentBase(this.#facts.last.end, this.#facts.segmentBytes);
  }

  get activeBytes(): number {
    return this.#facts.last.end - this.activeBase;
  }

  /** Whether the active segment may end before it is full. Releases with an older data format would reject the next entry. */
  get canEndEarly(): boolean {
    const { format = dataFormats.first } = this.#facts.configs.at(-1)?.config ?? this.#floorConfig();
    return (
      format >= dataFormats.earlySegmentEnds && this.activeBytes > 0 && this.activeBase < earlyEndPositionMax
    );
  }

  /** Makes the next entry that this broker creates start a new segment, provided that `canEndEarly` is true by then. */
  endActive(): void {
    this.#endingBase = this.activeBase;
  }

  /** Returns the position for an entry that this broker creates. @throws FlotillaError LIMIT_EXCEEDED */
  placeOwn(bytes: number): number {
    const isDue = this.activeBytes >= this.targetBytes || this.#endingBase === this.activeBase;
    return this.#place(bytes, isDue && this.canEndEarly);
  }

  /** Returns the position that the batch's header must contain if the batch continues this log. */
  expectedPosition({ offset, bytes }: BatchInfo): number {
    return this.#place(bytes, offset > this.#facts.last.end && this.activeBytes > 0);
  }

  #place(bytes: number, startsSegment: boolean): number {
    const { last, segmentBytes } = this.#facts;
    const limit = batchBytesMax(segmentBytes);
    if (bytes > limit)
      throw new FlotillaError('LIMIT_EXCEEDED', `a batch of ${bytes} bytes is too large for a segment`, {
        details: { bytes, limit },
      });
    return startsSegment ? this.activeBase + segmentBytes : placeBatch(last.end, bytes, segmentBytes);
  }
}
