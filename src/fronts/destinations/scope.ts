import type { Failure, Outcome } from '../../errors/outcome.ts';
import type { Claims } from './claims.ts';
import type { ClientContext } from './context.ts';
import type { Consumer } from './contracts.ts';
import type { SharedReads } from './receive/shared-reads.ts';
import type { SubscriberReports } from './receive/subscriber-reports.ts';
import type { TagReads } from './receive/tag-reads.ts';

/** What a connection needs to open consumers, subscriptions and temporary destinations. */
export interface ClientScope extends ClientContext {
  readonly claims: Claims;
  readonly reads: SharedReads;
  readonly tagReads: TagReads;
  readonly subscribers: SubscriberReports;
  /** Makes the protocol close the connection. */
  readonly fail: (failure: Failure) => void;
}

export interface OpenedConsumer {
  readonly consumer: Consumer;
  /** Frees the consumer's subscription or temporary destination after the consumer has closed. */
  readonly release?: () => Promise<Outcome<null>>;
}
