import { Client, type ChannelCredentials, type ChannelOptions } from '@grpc/grpc-js';
import { callCause } from './connection-causes.ts';
import { grpcTarget } from './grpc-resolver.ts';
import { TlsCredentials } from './tls-credentials.ts';

/** The maximum size of a gRPC message on any port. It is large enough for a batch of maximum-size messages. */
export const messageBytesMax = 64 * 1024 * 1024;

/**
 * The gRPC options that all servers and client channels share.
 *
 * The flow control window limits the bytes in flight per call. With a 1 MiB window, a 1 MiB message takes one round trip, whereas
 * a 64 KiB window would need 16. The large window has two drawbacks. A call buffers up to 1 MiB if its data is not being read,
 * and on a 1 Mbit/s link a full window can delay a ping reply by 8 s.
 */
export const channelOptions = {
  'grpc-node.flow_control_window': 1024 * 1024,
  'grpc.max_receive_message_length': messageBytesMax,
  'grpc.max_send_message_length': messageBytesMax,
} as const satisfies ChannelOptions;

const secureClients = new WeakSet<Client>();

/**
 * Opens a gRPC client that has its own connection and ignores any HTTP proxy set in the environment. All gRPC connections to the
 * cluster are opened by this function.
 * @param address host:port
 */
export function openClient(
  address: string,
  credentials: ChannelCredentials,
  options: ChannelOptions = {},
): Client {
  const client = new Client(grpcTarget(address), credentials, {
    ...channelOptions,
    'grpc.use_local_subchannel_pool': 1,
    'grpc.enable_http_proxy': 0,
    ...options,
  });
  if (credentials instanceof TlsCredentials) secureClients.add(client);
  return client;
}

/**
 * Describes why one of this client's calls failed.
 * @param details the `details` field of the call's gRPC status
 */
export function failureCause(client: Client, details: string | undefined): string {
  // Despite its types, grpc-js gives no details if it cannot decompress a damaged message.
  return callCause(details ?? 'the response could not be read', secureClients.has(client));
}
