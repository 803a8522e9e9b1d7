import type { ClassicSettings } from '../config/classic-config.ts';
import type { Setting } from '../config/types.ts';
import type { RpcTimes } from '../metrics/rpc-times.ts';
import type { Counter, Growths, TrafficTotals } from '../metrics/traffic-history.ts';
import type { Dialer } from '../net/dialer.ts';
import type { FrontService } from './grpc/grpc-front.ts';

export interface StorageStatistics {
  /** The size and free space of the file system that holds the data directory. */
  readonly totalBytes: number;
  readonly freeBytes: number;
  /** The range of CommitLog positions that the broker stores. */
  readonly startPosition: number;
  readonly endPosition: number;
  /** The store time of the oldest log entry in ms since 1970, or undefined if the log is empty. */
  readonly oldestMs: number | undefined;
  readonly delayedMessages: number;
}

/** A broker's own statistics and configuration. A front must check the caller's rights before it reveals them. */
export interface BrokerStatistics {
  readonly settings: readonly Setting[];
  totals(): Promise<TrafficTotals>;
  /** Resolves to undefined if the broker has counted nothing for the topic or consumer group. */
  growths(counter: Counter): Promise<Growths | undefined>;
  storage(): Promise<StorageStatistics>;
}

/** The addresses that belong to the cluster's own network, apart from those in the cluster view. */
export interface OwnAddresses {
  /** Returns the address that this process listens on for clients. The host may be a wildcard. */
  readonly listen: () => string;
  /** The client addresses of the brokers and NameServers in this process's configuration. */
  readonly servers: () => readonly string[];
  /** The value of `internalAddresses`. */
  readonly configured: readonly string[] | undefined;
}

/** What a front may need to know about the process that it runs in. */
export interface FrontHost {
  /** The name of this broker, or undefined on a NameServer. */
  readonly brokerName?: string;
  /** The broker group of this broker, or undefined on a NameServer. */
  readonly brokerGroup?: string;
  /** @default `defaultClassicSettings` */
  readonly classic?: ClassicSettings | undefined;
  /** Undefined on a NameServer. */
  readonly statistics?: BrokerStatistics;
  /** Whether a certificate is configured. Clients that verify certificates cannot use TLS without one. */
  readonly hasTls: boolean;
  /** If undefined, all clients get the brokers' own addresses in their routes. */
  readonly addresses?: OwnAddresses;
  /** The TLS settings for the client ports of brokers. @default plaintext */
  readonly dialer?: Dialer;
  readonly isReady: () => boolean;
  readonly rpcTimes: RpcTimes;
  /** Further gRPC services that the process serves on its client port, in addition to the standard ones. */
  readonly services?: readonly FrontService[];
}
