import type { Gateway } from '../../../gateway/api.ts';
import type { ServerStream } from '../../../net/streams.ts';
import { produceMethod } from '../../../proto/produce-wire.ts';
import { authenticateNative } from '../../grpc/authenticate.ts';
import type { FrontService } from '../../grpc/grpc-front.ts';
import { serverError } from '../server-error.ts';
import { ProduceSession, type ProduceLimits, type ProduceStats } from './produce-session.ts';

export interface ProduceService extends FrontService {
  readonly stats: Readonly<ProduceStats>;
}

const defaultLimits: ProduceLimits = { frames: 512, bytes: 32 * 1024 * 1024 };

/** Serves `flotilla.v1.Produce`. */
export function createProduceService(gateway: Gateway, limits = defaultLimits): ProduceService {
  const stats: ProduceStats = { streams: 0, frames: 0, malformed: 0 };
  const { onInternalError } = gateway;
  const stream = (call: ServerStream): void => {
    const caller = authenticateNative(gateway, call);
    if (caller.kind === 'done')
      new ProduceSession(call, { caller: caller.value, limits, stats, onInternalError }).start();
    else call.emit('error', serverError(caller));
  };
  return {
    definition: { Stream: produceMethod },
    implementation: { Stream: stream },
    lanes: ['Stream'],
    stats,
  };
}
