import { refused, type Refusal } from '../../errors/outcome.ts';
import { limitText, memoryAdvice, memoryProblem, type MemoryUse } from '../../model/memory-use.ts';
import { heapCosts } from '../memory-gauge.ts';
import type { LeaderHost } from './host.ts';

/** Something new that a client asks for, and the heap that it will need. */
export interface MemoryNeed {
  readonly noun: string;
  readonly bytes: number;
  /** Whether it ends with its connection. Existing clients then create it at each reconnect, so an estimate must not refuse it. */
  readonly isTransient?: boolean;
}

export const sessionNeed: MemoryNeed = { noun: 'session', bytes: heapCosts.session };
export const transientSessionNeed: MemoryNeed = { ...sessionNeed, isTransient: true };
export const subscriptionNeed: MemoryNeed = { noun: 'subscription', bytes: heapCosts.session };
export const settingsNeed: MemoryNeed = { noun: 'consumer group', bytes: heapCosts.group };

export function topicNeed(queues: number): MemoryNeed {
  return { noun: 'topic', bytes: heapCosts.topic + queues * heapCosts.queue };
}

export function groupNeed(queues: number): MemoryNeed {
  return { noun: 'consumer group on a topic', bytes: heapCosts.group + queues * heapCosts.groupQueue };
}

/** Refuses new topics, consumer groups and sessions near the leader's memory limit (S53). */
export class MemoryAdmission {
  /** The heap that the topics and consumer groups of the log entries in flight will need. */
  reservedBytes = 0;
  readonly #host: Pick<LeaderHost, 'memory'>;
  readonly #sessionsInFlight: () => number;

  constructor(host: Pick<LeaderHost, 'memory'>, sessionsInFlight: () => number) {
    this.#host = host;
    this.#sessionsInFlight = sessionsInFlight;
  }

  refusal(need: MemoryNeed): Refusal | undefined {
    const use = this.#fullUse(need);
    if (use === undefined) return undefined;
    const text = `the leader is near its limit of ${limitText(use)}, and cannot add a ${need.noun}; ${memoryAdvice}`;
    return refused('LIMIT_EXCEEDED', text);
  }

  /** Reports the limit as soon as an ordinary consumer group no longer fits. */
  problems(): string[] {
    const use = this.#fullUse(groupNeed(16));
    return use === undefined
      ? []
      : [`${memoryProblem}, ${limitText(use)}, and refuses new topics, consumer groups and sessions`];
  }

  #fullUse({ bytes, isTransient = false }: MemoryNeed): MemoryUse | undefined {
    const inFlight = this.reservedBytes + this.#sessionsInFlight() * heapCosts.session;
    const { memory } = this.#host;
    const use = isTransient ? memory?.measuredUse(inFlight + bytes) : memory?.use(inFlight + bytes);
    return use !== undefined && use.ratio > 1 ? use : undefined;
  }
}
