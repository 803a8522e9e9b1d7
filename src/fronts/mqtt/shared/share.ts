import { toError } from '../../../errors/flotilla-error.ts';
import type { Outcome } from '../../../errors/outcome.ts';
import { detachedLimits, type Feed, type SharedConsumer } from '../../../gateway/api.ts';
import { sharedLimits } from '../../../model/mqtt/shared-groups.ts';
import { sessionTimes } from '../../../model/sessions/session.ts';
import type { Membership, SharedMember } from '../delivery/contracts.ts';
import { reason, type Problem } from '../wire/packets.ts';
import { Dealer } from './dealer.ts';
import { Settlements } from './settlements.ts';

/** How much a broker leases ahead of its members. */
const prefetch = { messages: 128, bytes: 4 * 1024 * 1024 } as const;
const leaveMs = 1000;

interface ShareHost {
  readonly onWarning: (text: string) => void;
  /** Called when the share has no members and no messages in flight. The host must close it. */
  readonly onIdle: () => void;
}

/** This broker's part in one shared subscription: one consumer of the consumer group, which serves all local members. */
export class Share {
  readonly #consumer: SharedConsumer;
  readonly #host: ShareHost;
  readonly #settlements: Settlements;
  readonly #dealer: Dealer;
  readonly #timer = setInterval(() => this.#heartbeat(), sharedLimits.heartbeatMs).unref();
  readonly #abort = new AbortController();
  #joining: Promise<Outcome<null>> | undefined;
  #feed: Feed | undefined;
  /** Includes the members whose join is pending. */
  #members = 0;

  constructor(consumer: SharedConsumer, host: ShareHost) {
    this.#consumer = consumer;
    this.#host = host;
    this.#settlements = new Settlements(consumer, () => this.#feed?.pump());
    this.#dealer = new Dealer(this.#settlements, () => this.#checkIdle());
  }

  async join(member: SharedMember): Promise<Membership | Problem> {
    this.#members += 1;
    let hasLeft = false;
    const leave = (): void => {
      if (hasLeft) return;
      hasLeft = true;
      this.#members -= 1;
      this.#dealer.remove(member);
      this.#checkIdle();
    };
    const ready = (): void => {
      if (!hasLeft) this.#dealer.ready(member);
      this.#feed?.pump();
    };
    const joined = this.#feed === undefined ? await this.#join() : undefined;
    if (joined === undefined || joined.kind === 'done') return { ready, leave };
    leave();
    const code =
      joined.kind === 'refused' && joined.code === 'LIMIT_EXCEEDED'
        ? reason.quotaExceeded
        : reason.unspecifiedError;
    return { code, text: `cannot join the shared subscription: ${joined.message}` };
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    this.#abort.abort();
    await this.#joining;
    await new Promise<void>((resolve) => (this.#feed === undefined ? resolve() : this.#feed.close(resolve)));
    await this.#settlements.finish();
    // If the leave fails, the leader notices the missing heartbeats.
    await this.#consumer.change('leave', detachedLimits(leaveMs));
  }

  #heartbeat(): void {
    this.#dealer.releaseIfStalled();
    void this.#join();
  }

  #join(): Promise<Outcome<null>> {
    const { signal } = this.#abort;
    const limits = { deadlineMs: performance.now() + sessionTimes.isolationMs, signal };
    return (this.#joining ??= this.#consumer.change('join', limits).then((outcome) => {
      this.#joining = undefined;
      if (outcome.kind === 'done' && !signal.aborted) this.#feed ??= this.#openFeed();
      return outcome;
    }));
  }

  /** If the feed fails, the next heartbeat opens a new one. */
  #openFeed(): Feed {
    const fail = (text: string): void => {
      feed.close();
      if (this.#feed !== feed) return;
      this.#feed = undefined;
      this.#host.onWarning(text);
    };
    const feed: Feed = this.#consumer.feed({
      isFull: () => this.#settlements.isFull || !this.#dealer.wantsMessages,
      deliver: (messages) => {
        this.#dealer.add(messages);
        feed.grant({ messages: messages.length, bytes: 0 });
      },
      failed: ({ message }) => fail(message),
      threw: (error) => fail(toError(error).message),
    });
    feed.grant(prefetch);
    return feed;
  }

  #checkIdle(): void {
    if (this.#members === 0 && this.#dealer.inFlight === 0 && !this.#abort.signal.aborted)
      this.#host.onIdle();
  }
}
