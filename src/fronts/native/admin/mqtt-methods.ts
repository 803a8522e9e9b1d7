import { mapDone } from '../../../errors/outcome.ts';
import type { Gateway } from '../../../gateway/api.ts';
import type { RowName, SkipMissingRequest } from '../../../model/sessions/listing.ts';
import type { ListRetainedRequest__Output } from '../../../proto/gen/flotilla/v1/ListRetainedRequest.ts';
import type { ListSessionsRequest__Output } from '../../../proto/gen/flotilla/v1/ListSessionsRequest.ts';
import { unaryMethod } from '../unary-method.ts';
import type { AdminHandlers } from './handlers.ts';

type MqttMethod =
  | 'ListSessions'
  | 'DescribeSession'
  | 'DeleteSession'
  | 'SkipMissingMessages'
  | 'ListRetained'
  | 'DeleteRetained';

export function mqttMethods(gateway: Gateway): AdminHandlers<MqttMethod> {
  return {
    ListSessions: unaryMethod(gateway, ({ mqtt }, request: ListSessionsRequest__Output, limits) =>
      mqtt.stored.sessions(request, limits),
    ),
    DescribeSession: unaryMethod(gateway, async ({ mqtt }, request: RowName, limits) => {
      const found = await mqtt.stored.session(request, limits);
      if (found.kind !== 'done') return found;
      return mapDone(await mqtt.stored.lastEvents(request, limits), (events): object => {
        if (found.value === null) return events;
        const { subscriptions, will, ...session } = found.value;
        return { session, subscriptions, will, ...events };
      });
    }),
    DeleteSession: unaryMethod(gateway, ({ change }, request: RowName, limits) =>
      change.mqtt('session', request, limits, (admin) => admin.deleteSession(request, limits)),
    ),
    SkipMissingMessages: unaryMethod(gateway, async ({ change }, request: SkipMissingRequest, limits) =>
      mapDone(await change.skipMissing(request, limits), () => ({})),
    ),
    ListRetained: unaryMethod(gateway, ({ mqtt }, request: ListRetainedRequest__Output, limits) =>
      mqtt.stored.retained(request, limits),
    ),
    DeleteRetained: unaryMethod(gateway, ({ change }, request: RowName, limits) =>
      change.mqtt('retained', request, limits, (admin) => admin.deleteRetained(request, limits)),
    ),
  };
}
