import { status, type sendUnaryData, type ServerUnaryCall, type ServerWritableStream } from '@grpc/grpc-js';
import type { GrpcService } from '../../net/grpc-server.ts';
import type { HealthCheckRequest__Output } from '../../proto/gen/grpc/health/v1/HealthCheckRequest.ts';
import type { HealthCheckResponse } from '../../proto/gen/grpc/health/v1/HealthCheckResponse.ts';
import { loadService } from '../../proto/loader.ts';
import type { Clock, Scheduled } from '../../runtime/clock.ts';
import type { FrontService } from './grpc-front.ts';

/** How often the health service checks whether the server's readiness has changed, so that it can notify `Watch` streams. */
const checkIntervalMs = 250;
const defaultWatchersMax = 1000;

type Watcher = ServerWritableStream<HealthCheckRequest__Output, HealthCheckResponse>;
type State = 'SERVING' | 'NOT_SERVING' | 'SERVICE_UNKNOWN';

/** Serves `grpc.health.v1.Health`. It reports the same state for all services of the port. */
export function createHealthService(
  clock: Clock,
  services: readonly GrpcService[],
  isReady: () => boolean,
  { watchersMax = defaultWatchersMax }: { readonly watchersMax?: number } = {},
): FrontService {
  const health = new Health({ clock, names: new Set(['', ...services.map(nameOf)]), isReady, watchersMax });
  return {
    definition: loadService('grpc/health/v1/health.proto', 'grpc.health.v1.Health'),
    implementation: {
      Check: (
        { request }: ServerUnaryCall<HealthCheckRequest__Output, HealthCheckResponse>,
        respond: sendUnaryData<HealthCheckResponse>,
      ) => {
        const state = health.of(request.service);
        if (state === 'SERVICE_UNKNOWN') respond({ code: status.NOT_FOUND, details: 'unknown service' });
        else respond(null, { status: state });
      },
      Watch: (call: Watcher) => health.watch(call),
    },
    drain: () => health.close(),
  };
}

function nameOf({ definition }: GrpcService): string {
  const [method] = Object.values(definition);
  return method?.path.split('/')[1] ?? '';
}

interface HealthOptions {
  readonly clock: Clock;
  readonly names: ReadonlySet<string>;
  readonly isReady: () => boolean;
  readonly watchersMax: number;
}

class Health {
  readonly #options: HealthOptions;
  /** Maps each open `Watch` stream to the last health state that was sent on it. */
  readonly #watchers = new Map<Watcher, State>();
  #timer: Scheduled | undefined;
  #closed = false;

  constructor(options: HealthOptions) {
    this.#options = options;
  }

  of(service: string): State {
    const { names, isReady } = this.#options;
    if (!names.has(service)) return 'SERVICE_UNKNOWN';
    return !this.#closed && isReady() ? 'SERVING' : 'NOT_SERVING';
  }

  watch(call: Watcher): void {
    if (this.#watchers.size >= this.#options.watchersMax || this.#closed) {
      const code = this.#closed ? status.UNAVAILABLE : status.RESOURCE_EXHAUSTED;
      call.emit(
        'error',
        Object.assign(new Error('the server is stopping or has too many health watchers'), { code }),
      );
      return;
    }
    for (const event of ['cancelled', 'error', 'close']) call.on(event, () => this.#forget(call));
    this.#timer ??= this.#options.clock.every(checkIntervalMs, () => this.#notifyWatchers(), { ref: false });
    this.#sendState(call);
  }

  close(): void {
    this.#closed = true;
    this.#notifyWatchers();
    for (const call of this.#watchers.keys()) call.end();
    this.#watchers.clear();
    this.#timer?.[Symbol.dispose]();
  }

  #notifyWatchers(): void {
    // Skip watchers that are not reading their stream. A later check sends them the latest state once they read again.
    for (const [call, sent] of this.#watchers)
      if (sent !== this.of(call.request.service) && !call.writableNeedDrain) this.#sendState(call);
  }

  #sendState(call: Watcher): void {
    const state = this.of(call.request.service);
    this.#watchers.set(call, state);
    call.write({ status: state });
  }

  #forget(call: Watcher): void {
    this.#watchers.delete(call);
    if (this.#watchers.size > 0) return;
    this.#timer?.[Symbol.dispose]();
    this.#timer = undefined;
  }
}
