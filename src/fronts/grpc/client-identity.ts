import type { ClientIdentity } from '../../model/clients.ts';
import { checkIdsHeader } from '../../proto/check-ids.ts';
import { libraryOf } from '../client-library.ts';
import type { CallHeaders } from './headers.ts';

/** The headers of a call, and the client's address as gRPC reports it. */
export interface ClientOfCall extends Pick<CallHeaders, 'header'> {
  readonly connection: string;
}

/** Returns the host:port of a connection without the prefix that an IPv6 socket adds to an IPv4 address. */
export function clientAddress(connection: string): string {
  return connection.replace(/^::ffff:(?=\d+\.)/i, '');
}

/** Identifies a client of the RocketMQ 5 API. Flotilla's SDK also uses parts of that API, for example for transactions. */
export function grpcIdentity(call: ClientOfCall): ClientIdentity {
  // Every release of the SDK sends this header, and no other client does.
  const isSdk = call.header(checkIdsHeader) !== '';
  const address = clientAddress(call.connection);
  return {
    id: call.header('x-mq-client-id') || address,
    protocol: isSdk ? 'flotilla' : 'grpc',
    library: isSdk ? 'Flotilla SDK' : libraryOf(call.header('x-mq-language')),
    version: call.header('x-mq-client-version'),
    address,
  };
}

/** Identifies a client of Flotilla's own API. */
export function nativeIdentity(call: ClientOfCall): ClientIdentity {
  return { ...grpcIdentity(call), protocol: 'flotilla' };
}
