import { memoryWarningRatio, type MemoryUse } from '../model/memory-use.ts';
import type { MemorySample, ProcessMemory } from '../runtime/process-memory.ts';
import type { ReplicatedState } from './state.ts';

const KiB = 1024;
const MiB = 1024 * KiB;

/** The heap that the leader needs for each item once clients use it. docs/reference/resources.md lists the same figures. */
export const heapCosts = {
  idleBroker: 44 * MiB,
  topic: 4 * KiB,
  queue: KiB / 4,
  /** A consumer group on one topic, with one connected consumer. */
  group: 32 * KiB,
  groupQueue: 0.75 * KiB,
  /** A session, and its part of a connection to one of three brokers. */
  session: 6 * KiB,
  /** Any other row, such as a retained message, apart from its bytes. */
  row: KiB / 2,
} as const;

/** The code and the threads of Node.js. */
const nativeBytes = 64 * MiB;
/** The heap grows by at least half between two full garbage collections (`relaxHeapGrowth`). */
const heapGrowth = 1.5;
/** Closer to its limit, V8 spends most of its time on garbage collection. */
const usableHeap = 0.75;
/** The largest part of the memory that is kept for buffers that do not exist yet. */
const reserveMax = 0.3;

/** Estimates the heap that the state needs when all of it is in use. */
export function expectedHeapBytes({ topics, groups, sessions, retained }: ReplicatedState): number {
  const { counts } = topics;
  const [mqtt, claims] = [sessions.usage.sessions.total, sessions.usage.claims.total];
  return (
    topics.live.size * heapCosts.topic +
    counts.queues * heapCosts.queue +
    counts.groups * heapCosts.group +
    counts.groupQueues * heapCosts.groupQueue +
    (mqtt.rows + claims.rows) * heapCosts.session +
    (retained.usage.total.rows + groups.configured.size) * heapCosts.row +
    (mqtt.bytes + claims.bytes + retained.usage.total.bytes)
  );
}

/** The memory of a broker's core and its gateway workers. */
interface Measurement {
  /** The core's heap. */
  readonly heapBytes: number;
  /** The buffers of all processes, which share one budget. */
  readonly externalBytes: number;
  /** What the workers need apart from their buffers. */
  readonly workerBytes: number;
}

function measurementOf({ heapBytes, externalBytes, workers = [] }: MemorySample): Measurement {
  return {
    heapBytes,
    externalBytes: workers.reduce((sum, worker) => sum + worker.externalBytes, externalBytes),
    workerBytes: workers.reduce((sum, worker) => sum + nativeBytes + heapGrowth * worker.heapBytes, 0),
  };
}

export interface GaugeParts {
  readonly process: ProcessMemory;
  /** How large the memory budget and the log's cache may grow. */
  readonly bufferBytes: number;
  /** Returns `expectedHeapBytes` of the current state. */
  readonly expected: () => number;
}

/**
 * Reports a broker's memory use relative to its limit, as the higher of two figures. The estimate covers memory that is committed
 * later, such as that of idle consumer groups or of a follower that becomes leader. The measurement covers what the estimate lacks.
 * The resident size is not used, because it includes garbage and rarely shrinks after a peak.
 */
export class MemoryGauge {
  readonly #parts: GaugeParts;
  /** How far the measured heap exceeded the state's estimate. Creations and deletions therefore count before the next sample. */
  #otherHeapBytes = 0;
  #externalBytes = 0;
  #workerBytes = 0;
  #isCollecting = false;

  constructor(parts: GaugeParts) {
    this.#parts = parts;
  }

  /** @param addedBytes the heap of items that are not in the state yet */
  use(addedBytes = 0): MemoryUse {
    const heapBytes = Math.max(heapCosts.idleBroker, this.#otherHeapBytes) + this.#parts.expected();
    return this.#useOf({
      heapBytes: heapBytes + addedBytes,
      externalBytes: this.#externalBytes,
      workerBytes: this.#workerBytes,
    });
  }

  /** Like `use`, but without the memory that idle items may need later. */
  measuredUse(addedBytes = 0): MemoryUse {
    const heapBytes = this.#otherHeapBytes + this.#parts.expected() + addedBytes;
    return this.#useOf({ heapBytes, externalBytes: this.#externalBytes, workerBytes: this.#workerBytes });
  }

  /** Takes a sample. A high one may be mostly garbage, so it raises the figures only if a full garbage collection confirms it. */
  measure(): void {
    const { process: memory, expected } = this.#parts;
    const sample = measurementOf(memory.sample());
    if (this.#useOf(sample).ratio <= memoryWarningRatio) return this.#accept(sample);
    this.#otherHeapBytes = Math.min(this.#otherHeapBytes, sample.heapBytes - expected());
    this.#externalBytes = Math.min(this.#externalBytes, sample.externalBytes);
    this.#workerBytes = Math.min(this.#workerBytes, sample.workerBytes);
    if (this.#isCollecting) return;
    this.#isCollecting = true;
    const confirm = (): void => {
      this.#isCollecting = false;
      this.#accept(measurementOf(memory.sample()));
    };
    void memory.collected().then(confirm, confirm);
  }

  #accept({ heapBytes, externalBytes, workerBytes }: Measurement): void {
    this.#otherHeapBytes = heapBytes - this.#parts.expected();
    this.#externalBytes = externalBytes;
    this.#workerBytes = workerBytes;
  }

  #useOf({ heapBytes, externalBytes, workerBytes }: Measurement): MemoryUse {
    const { limitBytes, heapLimitBytes } = this.#parts.process;
    const buffers = Math.max(externalBytes, Math.min(this.#parts.bufferBytes, reserveMax * limitBytes));
    const ratio = (nativeBytes + heapGrowth * heapBytes + buffers + workerBytes) / limitBytes;
    const heapRatio = heapBytes / (usableHeap * heapLimitBytes);
    return heapRatio > ratio
      ? { of: 'heap', limitBytes: heapLimitBytes, ratio: heapRatio }
      : { of: 'memory', limitBytes, ratio };
  }
}
