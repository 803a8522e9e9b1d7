import type { Reply, SendRequest, SendResult } from '../../api.ts';
import { maySpend, type Share } from '../../share.ts';
import type { SendTiming } from '../send-backlog.ts';

/** How long a send may wait for its quota. The limit is well below the 3 s timeout of the official RocketMQ clients. */
const waitMaxMs = 1000;
/** The maximum total size of the sends that wait for a quota, across all topics. Each send's size includes `overheadBytes`. */
const bytesMax = 16 * 1024 * 1024;
const overheadBytes = 256;

export interface SlowedSend {
  readonly request: SendRequest;
  readonly reply: Reply<SendResult>;
  /**
   * The value of `RedirectedSends.count` when this send arrived. The leader uses the value to detect whether a retry of this send
   * was redirected to another broker group afterwards.
   */
  readonly redirectedBefore: number;
  readonly timing: SendTiming;
}

interface Line {
  /** The topic's waiting sends, oldest first. */
  readonly sends: Set<SlowedSend & { readonly deadlineMs: number }>;
  readonly share: Share;
}

interface SlowedSendsParts {
  readonly clock: () => number;
  /** Tries to admit a waiting send. Returns false if the topic's quota is still exhausted. */
  readonly take: (send: SlowedSend) => boolean;
  readonly refuse: (request: SendRequest, reply: Reply<SendResult>) => void;
}

/** Holds the sends that exceed their topic's quota, or wait for disk space or a page. They wait in arrival order, and are refused if they time out. */
export class SlowedSends {
  readonly #parts: SlowedSendsParts;
  readonly #lines = new Map<string, Line>();
  #bytes = 0;

  constructor(parts: SlowedSendsParts) {
    this.#parts = parts;
  }

  isWaiting(topic: string): boolean {
    return this.#lines.has(topic);
  }

  /** Queues a send. Returns false if too many sends are already waiting. */
  add(send: SlowedSend): boolean {
    const { request } = send;
    const line = this.#lines.get(request.topic) ?? { sends: new Set(), share: { held: 0 } };
    const bytes = bytesOf(request);
    if (!maySpend(line.share, bytes, bytesMax - this.#bytes)) return false;
    this.#lines.set(request.topic, line);
    line.sends.add({ ...send, deadlineMs: this.#parts.clock() + waitMaxMs });
    line.share.held += bytes;
    this.#bytes += bytes;
    return true;
  }

  /** Admits the sends that now fit their quota, and refuses those that have timed out. */
  tick(): void {
    const nowMs = this.#parts.clock();
    for (const [topic, { sends, share }] of this.#lines) {
      for (const send of sends) {
        const { request, reply, deadlineMs } = send;
        if (!this.#parts.take(send)) {
          if (nowMs < deadlineMs) break;
          this.#parts.refuse(request, reply);
        }
        sends.delete(send);
        share.held -= bytesOf(request);
        this.#bytes -= bytesOf(request);
      }
      if (sends.size === 0) this.#lines.delete(topic);
    }
  }
}

function bytesOf({ records }: SendRequest): number {
  return records.length + overheadBytes;
}
