import type { TopicHolding } from '../../model/disk-usage.ts';
import { refused, type Outcome } from '../../errors/outcome.ts';
import type { BrokerStatus } from '../../model/brokers.ts';
import type { LogExtent, LogPart } from '../../model/backup/log-copy.ts';
import type { ListPage } from '../../model/util/list-page.ts';

/** Read access to this broker's own copy of its broker group's data. A NameServer has no replica. */
export interface LocalReplica {
  readonly group: string;
  /** The status lacks `clients`, which only the gateways know. */
  status(): Promise<BrokerStatus>;
  /** Returns complete message records that are committed and applied on this replica, starting at `fromOffset`. */
  readQueue(topic: string, queueId: number, fromOffset: number, maxRecords: number): Promise<Buffer[]>;
  /** Describes the range of the CommitLog that can be read with `readLog`. Only the leader serves this request. */
  describeLog(): Promise<Outcome<LogExtent>>;
  /**
   * Returns raw bytes from this replica's log or saved state.
   * @throws FlotillaError if this replica does not have the requested bytes
   */
  readLog(part: LogPart): Promise<Buffer>;
  /** Makes the broker group accept this broker's `archive.url`, and returns it. Only the leader serves this request. */
  relocateArchive(takesOver: boolean): Promise<Outcome<{ readonly url: string }>>;
}

export interface SizeQuery {
  /** The only topic to return, or '' for all topics. */
  readonly topic: string;
  readonly page: ListPage | null;
}

/** The sizes of the topics on this broker. A topic has no `messages` and `bytes` if its size is unknown. */
export interface StoredSizes {
  readonly topics: readonly {
    readonly name: string;
    readonly messages?: number;
    readonly bytes?: number;
    readonly archivedBytes?: number;
    readonly held?: TopicHolding;
  }[];
  /** Whether the broker is still counting, so that a later request may return more sizes. */
  readonly isCounting: boolean;
}

export const noReplica = refused(
  'INVALID_ARGUMENT',
  'a NameServer holds no replica; send this request to a broker',
);
