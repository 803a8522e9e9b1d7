import { toError } from '../../../errors/flotilla-error.ts';
import type { Outcome } from '../../../errors/outcome.ts';
import { isRetryable } from '../../../errors/retry-policy.ts';
import {
  detachedLimits,
  leasedMessages,
  limits,
  type ConsumerHost,
  type HostedConsumer,
} from '../../../gateway/api.ts';
import { sharedLimits } from '../../../model/mqtt/shared-groups.ts';
import type { Clock, Scheduled } from '../../../runtime/clock.ts';
import type { Membership, SharedMember } from '../delivery/contracts.ts';
import { reason, type Problem } from '../wire/packets.ts';
import { Dealer } from './dealer.ts';

/** How much a broker leases ahead of its members. */
const prefetch = { messages: 128, bytes: 4 * 1024 * 1024 } as const;
/** The share stops leasing messages while this many settlements are not stored. */
const backlogMax = 4096;
const settleMs = 2500;

interface ShareHost {
  readonly onWarning: (text: string) => void;
  /** Called when the share has no members and no messages in flight. The host must close it. */
  readonly onIdle: () => void;
}

/** This broker's part in one shared subscription: one consumer of the consumer group, which serves all local members. */
export class Share {
  readonly #consumer: HostedConsumer;
  readonly #host: ShareHost;
  readonly #dealer: Dealer;
  readonly #timer: Scheduled;
  /** Includes the members whose join is pending. */
  #members = 0;

  constructor(clock: Clock, createConsumer: (host: ConsumerHost) => HostedConsumer, host: ShareHost) {
    this.#timer = clock.every(sharedLimits.heartbeatMs, () => this.#heartbeat(), { ref: false });
    this.#host = host;
    this.#consumer = createConsumer({
      isFull: () => this.#consumer.settlements.backlog >= backlogMax || !this.#dealer.wantsMessages,
      deliver: (deliveries) => {
        const messages = deliveries.flatMap(leasedMessages);
        this.#dealer.add(messages);
        this.#consumer.feed?.grant({ messages: messages.length, bytes: 0 });
      },
      held: () => this.#dealer.held,
      ackTimeoutMs: limits.autoRenewMaxMs,
      onAckTimeout: (leases) => {
        for (const lease of leases) this.#consumer.settlements.settle(lease, 'failed');
      },
      onPaused: ({ message }) => host.onWarning(message),
      failedText:
        'the MQTT subscribers may not receive the message or did not acknowledge it, or it exceeds their Maximum Packet Size',
      run: (request) => request(detachedLimits(clock, settleMs)),
      // Settlements are retried until the share closes, because the leader would otherwise keep renewing their leases.
      afterFailure: (failure) => {
        if (!isRetryable(failure)) return 'skip';
        return this.#consumer.hasStopped ? 'stop' : 'requeue';
      },
      onInternalError: (error) => host.onWarning(toError(error).message),
    });
    this.#dealer = new Dealer(this.#consumer.settlements, () => this.#checkIdle());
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
      this.#consumer.resume();
    };
    const joined = this.#consumer.isReceiving ? undefined : await this.#join();
    if (joined === undefined || joined.kind === 'done') return { ready, leave };
    leave();
    const code =
      joined.kind === 'refused' && joined.code === 'LIMIT_EXCEEDED'
        ? reason.quotaExceeded
        : reason.unspecifiedError;
    return { code, text: `cannot join the shared subscription: ${joined.message}` };
  }

  async close(): Promise<void> {
    this.#timer[Symbol.dispose]();
    await this.#consumer.stop();
    await this.#consumer.settlements.settled();
    await this.#consumer.leave();
  }

  #heartbeat(): void {
    this.#dealer.releaseIfStalled();
    void this.#join();
  }

  async #join(): Promise<Outcome<null>> {
    const joined = await this.#consumer.keepAlive();
    return joined.kind === 'done' ? this.#consumer.start(prefetch) : joined;
  }

  #checkIdle(): void {
    if (this.#members === 0 && this.#dealer.inFlight === 0 && !this.#consumer.hasStopped) this.#host.onIdle();
  }
}
