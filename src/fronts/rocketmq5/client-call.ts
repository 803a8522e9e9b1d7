import type { Checked } from '../../errors/outcome.ts';
import { checkClientId, type Caller, type TrackedClient } from '../../gateway/api.ts';
import type { CallContext } from './context.ts';
import { unwrap } from './outcomes.ts';
import { grpcIdentity } from '../grpc/client-identity.ts';

/** An RPC from an authenticated client. */
export interface ClientCall {
  readonly caller: Caller;
  readonly clientId: string;
  /**
   * The default namespace for the call's topic and consumer group names, from the `x-mq-namespace` header. A name that specifies
   * its own namespace overrides this default.
   */
  readonly namespace: string;
  readonly context: CallContext;
}

/**
 * Checks a call's authentication and its client id.
 * @throws StatusError or Rejected if authentication has failed or the client id is invalid
 */
export function admit(authenticated: Checked<Caller>, context: CallContext): ClientCall {
  const caller = unwrap(authenticated);
  const clientId = checkClientId(context.header('x-mq-client-id'));
  return { caller, clientId, namespace: context.header('x-mq-namespace'), context };
}

/** Returns the calling client's record for `flotilla cluster clients`. */
export function tracked({ caller, clientId, context }: ClientCall): TrackedClient {
  return caller.trackRequest(clientId, context, grpcIdentity);
}
