import type { Gateway } from '../../../gateway/api.ts';
import type { ServerStream } from '../../../net/streams.ts';
import { commitMethod, decodeCommitCall } from '../../../proto/consume/commit.ts';
import { consumeMethod } from '../../../proto/consume/method.ts';
import { passUndecodable } from '../../../proto/decoding.ts';
import { tickEach } from '../../../runtime/tick-each.ts';
import { authenticateNative } from '../../grpc/authenticate.ts';
import type { FrontService } from '../../grpc/grpc-front.ts';
import { serverError } from '../server-error.ts';
import { unaryMethod } from '../unary-method.ts';
import { serveCommit } from './commit.ts';
import { ConsumeSession } from './consume-session.ts';
import { ResumableStreams } from './resumable-streams.ts';

/**
 * How often each consume session does its periodic work, which includes sending keepalives. consume.proto limits how long a
 * stream may stay silent, and this interval is half of that limit.
 */
const tickMs = 2500;

/**
 * Serves `flotilla.v1.Consume`.
 * @param selfName the name of this broker, or undefined on a NameServer
 */
export function createConsumeService(gateway: Gateway, selfName?: string): FrontService {
  // Sessions on shared lanes tick separately, so that thousands of them cannot delay the keepalives of the others.
  const [dedicated, shared] = [new Set<ConsumeSession>(), new Set<ConsumeSession>()];
  const common = {
    selfName,
    onInternalError: gateway.onInternalError,
    resumable: new ResumableStreams(gateway.siblings),
  };
  const timers = [dedicated, shared].map((sessions) =>
    tickEach(gateway.clock, tickMs, sessions, { ref: false }),
  );
  const stream = (call: ServerStream): void => {
    const caller = authenticateNative(gateway, call);
    if (caller.kind !== 'done') {
      call.emit('error', serverError(caller));
      return;
    }
    const onEnd = (): void => void sessions.delete(session);
    const session = new ConsumeSession(call, { ...common, caller: caller.value, onEnd });
    const sessions: Set<ConsumeSession> = session.isShared ? shared : dedicated;
    sessions.add(session);
    session.start();
  };
  return {
    definition: {
      Stream: consumeMethod,
      ...passUndecodable({ Commit: { ...commitMethod, requestDeserialize: decodeCommitCall } }),
    },
    implementation: { Stream: stream, Commit: unaryMethod(gateway, serveCommit) },
    lanes: ['Stream'],
    drain() {
      for (const timer of timers) timer[Symbol.dispose]();
      for (const session of [...dedicated, ...shared]) session.stop();
    },
  };
}
