import type { Checked } from '../../../errors/outcome.ts';
import { afterKeyFetch, type Caller, type Gateway } from '../../../gateway/api.ts';
import { tokenUserName } from '../../../model/identity/subjects.ts';
import { afterPendingClose, logInWithPassword } from '../../transport/login.ts';
import type { Link, LinkListener, OnConnect } from '../wire/link.ts';
import { reason, type Connect } from '../wire/packets.ts';

type Serve = (link: Link, connect: Connect, caller: Checked<Caller>) => LinkListener;

/** Authenticates each CONNECT as a user, a subject or a device, and then calls `serve` unless the connection has closed in the meantime. */
export function authenticating(gateway: Gateway, serve: Serve): OnConnect {
  return (link, connect) => {
    let listener: LinkListener | undefined;
    let isClosed = false;
    afterPendingClose(gateway.clock)
      .then(() => (isClosed ? undefined : authenticate(gateway, link, connect, () => isClosed)))
      .then(
        (result) => (listener = isClosed || result === undefined ? undefined : serve(link, connect, result)),
      )
      .catch((error: unknown) => {
        gateway.onInternalError(error);
        link.close({
          code: reason.unspecifiedError,
          text: 'the broker failed to process CONNECT; see its log',
        });
      });
    // The link holds back all packets until the listener has accepted it.
    return {
      onPacket: (packet) => listener?.onPacket(packet),
      onDrain: () => listener?.onDrain(),
      onClose(problem) {
        isClosed = true;
        listener?.onClose(problem);
      },
    };
  };
}

function authenticate(
  gateway: Gateway,
  link: Link,
  { userName, password }: Connect,
  hasLeft: () => boolean,
): Checked<Caller> | Promise<Checked<Caller>> {
  const origin = { protocol: 'mqtt', address: link.remoteAddress, security: link.security };
  return userName === undefined ||
    userName === tokenUserName ||
    password === undefined ||
    password.length === 0
    ? afterKeyFetch(() => logInWithPassword(gateway, origin, userName, password))
    : gateway.authenticateUserOrDevice(userName, password, origin, hasLeft);
}
