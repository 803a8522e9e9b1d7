import type { UntypedServiceImplementation } from '@grpc/grpc-js';
import { mapDone } from '../../../errors/outcome.ts';
import type { Gateway } from '../../../gateway/api.ts';
import type { RowName } from '../../../model/sessions/listing.ts';
import type { ListRetainedRequest__Output } from '../../../proto/gen/flotilla/v1/ListRetainedRequest.ts';
import type { ListSessionsRequest__Output } from '../../../proto/gen/flotilla/v1/ListSessionsRequest.ts';
import { unaryMethod } from '../unary-method.ts';

export function mqttMethods(gateway: Gateway): UntypedServiceImplementation {
  return {
    ListSessions: unaryMethod(gateway, ({ mqttState }, request: ListSessionsRequest__Output, limits) =>
      mqttState.sessions(request, limits),
    ),
    DescribeSession: unaryMethod(gateway, async ({ mqttState }, request: RowName, limits) =>
      mapDone(await mqttState.session(request, limits), (details) => {
        if (details === null) return {};
        const { subscriptions, will, ...session } = details;
        return { session, subscriptions, will };
      }),
    ),
    DeleteSession: unaryMethod(gateway, ({ change }, request: RowName, limits) =>
      change.mqtt('session', request, limits, (admin) => admin.deleteSession(request, limits)),
    ),
    ListRetained: unaryMethod(gateway, ({ mqttState }, request: ListRetainedRequest__Output, limits) =>
      mqttState.retained(request, limits),
    ),
    DeleteRetained: unaryMethod(gateway, ({ change }, request: RowName, limits) =>
      change.mqtt('retained', request, limits, (admin) => admin.deleteRetained(request, limits)),
    ),
  };
}
