import type { ConsumerHost, HostedConsumer } from '../../../gateway/api.ts';
import type { Clock } from '../../../runtime/clock.ts';
import type { Membership, SharedMember, SharedSubscriptions } from '../delivery/contracts.ts';
import { reason, type Problem } from '../wire/packets.ts';
import { Share } from './share.ts';

type ConsumerFactory = (filter: string, host: ConsumerHost, user: string) => HostedConsumer;

/** The shared subscriptions that have members on this broker. */
export class Shares implements SharedSubscriptions, AsyncDisposable {
  readonly #clock: Clock;
  readonly #consumerOf: ConsumerFactory;
  readonly #onWarning: (text: string) => void;
  readonly #shares = new Map<string, Share>();
  readonly #closing = new Set<Promise<void>>();
  #isClosed = false;

  constructor(clock: Clock, consumerOf: ConsumerFactory, onWarning: (text: string) => void) {
    this.#clock = clock;
    this.#consumerOf = consumerOf;
    this.#onWarning = onWarning;
  }

  async join(filter: string, member: SharedMember): Promise<Membership | Problem> {
    if (this.#isClosed) return { code: reason.unspecifiedError, text: 'the broker is stopping' };
    return (this.#shares.get(filter) ?? this.#open(filter, member.user)).join(member);
  }

  /** Stores the pending acknowledgements, and leaves all consumer groups. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    for (const [filter, share] of this.#shares) this.#close(filter, share);
    await Promise.all(this.#closing);
  }

  #open(filter: string, user = ''): Share {
    const share: Share = new Share(this.#clock, (host) => this.#consumerOf(filter, host, user), {
      onWarning: (text) => this.#onWarning(`cannot receive messages for ${filter}; retrying: ${text}`),
      onIdle: () => this.#close(filter, share),
    });
    this.#shares.set(filter, share);
    return share;
  }

  #close(filter: string, share: Share): void {
    this.#shares.delete(filter);
    const closing = share.close().finally(() => this.#closing.delete(closing));
    this.#closing.add(closing);
  }
}
