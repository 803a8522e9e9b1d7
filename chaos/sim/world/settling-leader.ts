import type { BrokerGroupLeader } from '../../../src/store/leader/leader.ts';
import type { EventLoop } from '../event-loop.ts';

/**
 * Wraps a leader whose replies settle promises. It notifies the event loop, so that continuations run before the next
 * event.
 */
export function settlingLeader(leader: BrokerGroupLeader, loop: EventLoop): BrokerGroupLeader {
  return {
    run: (what, request, reply) =>
      leader.run(what, request, (outcome) => {
        loop.touch();
        reply(outcome);
      }),
    clientAlive: (clientId) => leader.clientAlive(clientId),
    clientGone: (clientId) => leader.clientGone(clientId),
    responsesLost: (...args) => leader.responsesLost(...args),
  };
}
