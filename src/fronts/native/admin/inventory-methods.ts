import { mapDone } from '../../../errors/outcome.ts';
import type { Gateway } from '../../../gateway/api.ts';
import type { DisconnectRequest__Output } from '../../../proto/gen/flotilla/v1/DisconnectRequest.ts';
import type { ListClientsRequest__Output } from '../../../proto/gen/flotilla/v1/ListClientsRequest.ts';
import type { TopicSizesRequest__Output } from '../../../proto/gen/flotilla/v1/TopicSizesRequest.ts';
import { unaryMethod } from '../unary-method.ts';
import type { AdminHandlers } from './handlers.ts';

type InventoryMethod = 'ListClients' | 'Disconnect' | 'TopicSizes' | 'BrokerConfig';

export function inventoryMethods(gateway: Gateway): AdminHandlers<InventoryMethod> {
  return {
    ListClients: unaryMethod(gateway, ({ inventory }, query: ListClientsRequest__Output, limits) =>
      inventory.clients(query, limits),
    ),
    Disconnect: unaryMethod(
      gateway,
      async ({ change }, { address, nameServer }: DisconnectRequest__Output, limits) => {
        const outcome = await change.cluster<boolean>(
          {
            action: 'cluster.disconnect',
            kind: 'connection',
            name: address,
            details: { nameServer: nameServer || undefined },
            result: (existed) => ({ existed }),
          },
          limits,
          (admin) => admin.disconnect(address, nameServer, limits),
        );
        return mapDone(outcome, (existed) => ({ existed }));
      },
    ),
    TopicSizes: unaryMethod(gateway, ({ inventory }, { topic, page }: TopicSizesRequest__Output) =>
      inventory.topicSizes(topic, page),
    ),
    BrokerConfig: unaryMethod(gateway, ({ inventory }) =>
      mapDone(inventory.settings(), (settings) => ({ settings })),
    ),
  };
}
