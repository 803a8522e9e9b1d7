import { CallCredentials, ChannelCredentials, type experimental } from '@grpc/grpc-js';
import { addressProblem, isLoopback, joinAddress } from './address.ts';

/**
 * Plaintext credentials that connect only to this machine, so that a token never crosses a network unencrypted. They also cover the
 * addresses that servers advertise, and lanes, which a client opens only after a gRPC call to the same address.
 */
export class LoopbackCredentials extends ChannelCredentials {
  override _isSecure(): boolean {
    return false;
  }

  override _equals(other: ChannelCredentials): boolean {
    return other instanceof LoopbackCredentials;
  }

  override _createSecureConnector(): experimental.SecureConnector {
    const callCredentials = CallCredentials.createEmpty();
    return {
      connect(socket) {
        // A Unix domain socket has no remote address.
        const { remoteAddress: host = '::1' } = socket;
        if (isLoopback(joinAddress({ host, port: 0 }))) return Promise.resolve({ socket, secure: false });
        socket.destroy();
        return Promise.reject(new Error('a token is not sent to another machine in plaintext; enable TLS'));
      },
      waitForReady: () => Promise.resolve(),
      getCallCredentials: () => callCredentials,
      destroy: () => undefined,
    };
  }
}

/** Returns the first `host:port` that is not a loopback address. */
export function remoteAddressIn(addresses: readonly string[]): string | undefined {
  return addresses.find((address) => addressProblem(address) === undefined && !isLoopback(address));
}
