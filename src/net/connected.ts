import { connectivityState, status, type Client } from '@grpc/grpc-js';
import { failureCause } from './channel.ts';

/**
 * Waits until the gRPC client is connected. Returns undefined on success, or the cause if the connection fails or the deadline
 * passes. A caller that connects before it sends can tell a request that was never sent from a request whose response was lost.
 * @param deadlineMs in ms since 1970
 */
export async function connectionProblem(client: Client, deadlineMs: number): Promise<string | undefined> {
  const channel = client.getChannel();
  for (;;) {
    const state = channel.getConnectivityState(true);
    if (state === connectivityState.READY) return undefined;
    if (state === connectivityState.TRANSIENT_FAILURE) return reasonOf(client, deadlineMs);
    if (state === connectivityState.SHUTDOWN) return 'the connection is closed';
    const isLate = await new Promise<boolean>((resolve) => {
      channel.watchConnectivityState(state, deadlineMs, (error) => resolve(error !== undefined));
    });
    if (isLate) return 'the connection attempt timed out';
  }
}

/**
 * Returns why the connection failed. grpc-js reveals the cause only in a failed call, so this function calls a nonexistent
 * method, which is harmless if the call reaches the server.
 */
function reasonOf(client: Client, deadline: number): Promise<string | undefined> {
  const same = (bytes: Buffer): Buffer => bytes;
  return new Promise((resolve) => {
    client.makeUnaryRequest('/flotilla.v1.None/None', same, same, Buffer.alloc(0), { deadline }, (error) => {
      resolve(error?.code === status.UNIMPLEMENTED ? undefined : failureCause(client, error?.details ?? ''));
    });
  });
}
