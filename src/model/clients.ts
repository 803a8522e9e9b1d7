/** A producer or consumer that is connected to the cluster. */
export interface ConnectedClient {
  /** The id that the client reports, or its address if it has not reported one. */
  readonly id: string;
  /** `flotilla` (the SDK), `grpc` (the RocketMQ 5 protocol), `classic` (the RocketMQ remoting protocol), `mqtt`, `amqp` or `stomp`. */
  readonly protocol: string;
  /** The client library, such as `Flotilla SDK` or `Java`, or '' if the client does not report it. */
  readonly library: string;
  /** The library's version, or '' if the client does not report it. */
  readonly version: string;
  /** The user that the client authenticated as, or '' if authentication is disabled. */
  readonly user: string;
  /** The subject of the client's token or certificate, or ''. */
  readonly subject: string;
  /** Whether one of the client's connections authenticated with a secret key that has since been replaced or removed. */
  readonly usesOldSecret: boolean;
  /** The client's open connections, oldest first. */
  readonly connections: readonly ClientConnection[];
  /** The topics that the client has announced or sent to since it connected. */
  readonly produces: readonly string[];
  /** The topics that the client has subscribed to or read since it connected. */
  readonly consumes: readonly ConsumedTopic[];
  /** Whether `produces` is incomplete, because the client uses more topics than the servers record. */
  readonly producesMore: boolean;
  /** Whether `consumes` is incomplete, because the client uses more topics than the servers record. */
  readonly consumesMore: boolean;
}

export interface ClientConnection {
  /** The name of the broker, or the address of the NameServer. */
  readonly server: string;
  /** The client's host:port as the server sees it. Behind a proxy without the PROXY protocol, this is the proxy's address. */
  readonly address: string;
  /** When the client started to use the connection, in ms since 1970. */
  readonly sinceMs: number;
}

/** Identifies a connection in the cluster. */
export type ConnectionName = Pick<ClientConnection, 'server' | 'address'>;

export interface ConsumedTopic {
  readonly topic: string;
  /** The consumer group, or '' if the client reads the topic without one. */
  readonly group: string;
}

/** What a client reports about itself, and where it connects from. */
export type ClientIdentity = Pick<ConnectedClient, 'id' | 'protocol' | 'library' | 'version'> &
  Pick<ClientConnection, 'address'>;

/** One server's record of a client's stream or connection. A client can have several records on each server. */
export type ClientRecord = Omit<ConnectedClient, 'connections'> & Omit<ClientConnection, 'server'>;

export interface ClientFilter {
  /** Lists only the clients that produce to or consume from this topic. @default any topic */
  readonly topic?: string | undefined;
  /** Lists only the members of this consumer group. @default any consumer group, or none */
  readonly group?: string | undefined;
  /** Lists only the clients that use an old secret key. @default false */
  readonly usesOldSecret?: boolean | undefined;
}

/** Formats a consumed topic as `TOPIC (GROUP)`, or as `TOPIC` if there is no consumer group. */
export function consumedText({ topic, group }: ConsumedTopic): string {
  return group === '' ? topic : `${topic} (${group})`;
}
