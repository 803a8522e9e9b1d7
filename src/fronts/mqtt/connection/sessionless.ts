import type { ClientLog } from '../events/client-log.ts';
import type { Link, LinkListener } from '../wire/link.ts';
import { reason, type ClientPacket, type Connect, type Problem } from '../wire/packets.ts';
import type { Login } from './login.ts';
import { closeProblem, problems } from './problems.ts';

/**
 * Serves a client whose user may neither publish nor subscribe, such as a load balancer's health check. It gets no session, because
 * even a clean session is written to the log (S43).
 */
export function serveWithoutSession(
  link: Link,
  connect: Connect,
  { caller, clientId, rights }: Login,
  log: ClientLog,
): LinkListener {
  const client = { clientId, user: rights.user, address: link.remoteAddress };
  const watches = [
    caller.bindConnection((refusal) => link.close(closeProblem(refusal))),
    caller.onRightsChange(() => {
      if (caller.authorizeMessaging() === undefined) link.close(problems.rightsGranted);
    }),
  ];
  const assignedClientId = connect.clientId === '' ? clientId : undefined;
  queueMicrotask(() =>
    link.accept({ isSessionPresent: false, assignedClientId, sessionExpirySeconds: undefined }),
  );
  return {
    onPacket(packet) {
      const refusal = caller.authorizeMessaging();
      if (refusal === undefined) return link.close(problems.rightsGranted);
      const problem = { code: reason.notAuthorized, text: refusal.message };
      if (packet.type === 'publish' || packet.type === 'subscribe') log.refused(packet.type, client, problem);
      refuse(link, packet, problem);
    },
    onDrain: () => undefined,
    onClose() {
      for (const unwatch of watches) unwatch();
    },
  };
}

function refuse(link: Link, packet: ClientPacket, problem: Problem): void {
  if (packet.type === 'subscribe')
    link.respond(
      'suback',
      packet.id,
      packet.subscriptions.map(() => problem),
    );
  else if (packet.type === 'unsubscribe')
    link.respond(
      'unsuback',
      packet.id,
      packet.filters.map(() => reason.noSubscriptionExisted),
    );
  else if (packet.type === 'publish' && packet.qos > 0)
    link.acknowledge(packet.qos === 1 ? 'puback' : 'pubrec', packet.id, problem);
  else if (packet.type !== 'disconnect') link.close(problem);
}
