import { checkClientId, type Caller, type Gateway, type TrackedClient } from '../../gateway/api.ts';
import { authenticateCall } from '../grpc/authenticate.ts';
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
 * Authenticates a call and validates its client id.
 * @throws StatusError or Rejected if authentication fails or the client id is invalid
 */
export function admit(gateway: Gateway, context: CallContext): ClientCall {
  const caller = unwrap(authenticateCall(gateway, context, context));
  const clientId = checkClientId(context.header('x-mq-client-id'));
  return { caller, clientId, namespace: context.header('x-mq-namespace'), context };
}

/** Returns the calling client's record for `flotilla cluster clients`. */
export function tracked({ caller, clientId, context }: ClientCall): TrackedClient {
  return caller.trackRequest(clientId, context, grpcIdentity);
}
