import { done, type Outcome } from '../../errors/outcome.ts';
import { LinkedSignal } from '../../net/aborts.ts';
import { ClusterClient, defaultBufferBytes } from './cluster-client.ts';
import type { ConnectOptions } from './connect-options.ts';
import { expect } from '../arguments/expect.ts';
import type { Flotilla } from './flotilla.ts';
import { guarded } from '../telemetry/hooks.ts';
import { clientPorts } from '../wire/addresses.ts';
import { warnOnce } from '../arguments/warnings.ts';
import { Identity } from '../wire/identity.ts';
import { ClusterConnection } from '../wire/cluster-connection.ts';
import { defaultTimeoutMs, retry } from '../wire/retry.ts';
import { connectOptions } from './rules.ts';

/**
 * Connects to a cluster. Resolves when one of the addresses has responded.
 * @throws FlotillaError UNREACHABLE if no address responds before the timeout
 */
export function connect(options?: string | ConnectOptions): Promise<Flotilla>;
export function connect(options: string | ConnectOptions = {}, extra?: unknown): Promise<Flotilla> {
  if (typeof extra === 'object')
    warnOnce(
      'connect',
      () => 'connect ignores its second argument; pass one object, as in connect({ addresses, credentials })',
    );
  return connectWithClock(options, () => Date.now());
}

/**
 * Like `connect`, but computes the delivery times of delayed messages from `wallMs` instead of this machine's clock. Tests use
 * this function when the broker's clock is shifted.
 */
export async function connectWithClock(
  options: string | ConnectOptions,
  wallMs: () => number,
): Promise<Flotilla> {
  const given = typeof options === 'string' ? { addresses: options } : options;
  expect('options', given, connectOptions);
  const {
    signal,
    timeoutMs = defaultTimeoutMs,
    namespace = '',
    wait = true,
    bufferBytes = defaultBufferBytes,
  } = given;
  using limit = new LinkedSignal(AbortSignal.timeout(Math.ceil(timeoutMs)), signal);
  const addresses = await clientPorts(given.addresses, limit.signal);
  const hooks = guarded(given.hooks);
  const identity = await Identity.of(given, addresses, hooks);
  const cluster = new ClusterConnection({ addresses, identity, hooks });
  if (wait) {
    try {
      await retry(
        (attempt) => connected(cluster, attempt),
        { signal, timeoutMs },
        { call: 'connect', hooks },
      );
    } catch (error) {
      cluster[Symbol.dispose]();
      identity[Symbol.dispose]();
      throw error;
    }
  }
  const beforeCommit = given.telemetry?.outputs?.bind(given.telemetry);
  const session = { addresses, identity, cluster, namespace, hooks, bufferBytes, wallMs, beforeCommit };
  return new ClusterClient(session, given.telemetry);
}

async function connected(
  cluster: ClusterConnection,
  limits: Parameters<ClusterConnection['connect']>[0],
): Promise<Outcome<null>> {
  const outcome = await cluster.connect(limits);
  return outcome.kind === 'done' ? done(null) : outcome;
}
