import { RemoteFiles } from '../../../commitlog/queue-transfer/remote-files.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { NodeId } from '../../../raft/core/types.ts';
import { fetchBytesMax, type Transport } from '../../../raft/driver/transport/transport.ts';
import { delay, type Clock } from '../../../runtime/clock.ts';

/** The pause after each MiB, which leaves most of the peer's disk and network bandwidth to clients. */
const pauseMs = 15;
/** A failed request is retried, because a large file would never arrive over a bad network if each failure restarted it. */
const attemptsMax = 5;
const retryMs = 100;

/** Returns a peer's queue files. Requests fail with INVALID_ARGUMENT if the peer's release has no queue files. */
export function peerFiles(
  { clock, transport }: { readonly clock: Clock; readonly transport: Pick<Transport, 'fetch'> },
  peer: NodeId,
  signal: AbortSignal,
): RemoteFiles {
  let unpacedBytes = 0;
  return new RemoteFiles(async (query) => {
    if (unpacedBytes >= fetchBytesMax) {
      unpacedBytes -= fetchBytesMax;
      await delay(clock, pauseMs, signal);
    }
    for (let attempt = 1; ; attempt++) {
      signal.throwIfAborted();
      try {
        const response = await transport.fetch(peer, { kind: 'queues', query, bytes: fetchBytesMax }, signal);
        unpacedBytes += response.length;
        return response;
      } catch (error) {
        if (attempt === attemptsMax || FlotillaError.is(error, 'INVALID_ARGUMENT')) throw error;
        await delay(clock, retryMs, signal);
      }
    }
  });
}
