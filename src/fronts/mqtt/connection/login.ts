import { randomBytes } from 'node:crypto';
import type { Checked, Refusal } from '../../../errors/outcome.ts';
import { limits, type Caller, type MqttRights } from '../../../gateway/api.ts';
import type { MqttMessage } from '../../../model/mqtt/message.ts';
import { isBridgeState, nameProblem } from '../../../model/mqtt/names.ts';
import type { Will } from '../../../model/sessions/session.ts';
import { reason, type Connect, type Problem } from '../wire/packets.ts';
import type { FrontContext } from './context.ts';
import { connectProblem, problems } from './problems.ts';
import { retentionOf, withSender } from './sends.ts';

export const clientIdBytesMax = 256;
/** The size of a will's name, payload and properties together. A will is stored in its session. */
export const willBytesMax = 16 * 1024;

/** A client whose CONNECT is valid and authorized. */
export interface Login {
  readonly caller: Caller;
  readonly rights: MqttRights;
  readonly clientId: string;
  /** Undefined if the client has no will, or if its will is denied and discarded. */
  readonly will: Will | undefined;
}

/** Checks a client's authentication, client id and will. */
export function logIn(
  context: FrontContext,
  authenticated: Checked<Caller>,
  connect: Connect,
): Login | Problem {
  if (authenticated.kind !== 'done') return connectProblem(authenticated);
  const caller = authenticated.value;
  const closed = caller.clients.retiredRefusal() ?? caller.clients.closedRefusal();
  if (closed !== undefined)
    return { ...problems.drained, text: closed.message, isSilent: caller.clients.isStandby };
  const refusal = sessionRefusal(caller, connect);
  if (refusal !== undefined) return connectProblem(refusal);
  const text = clientIdProblem(connect);
  if (text !== undefined) return { code: reason.clientIdNotValid, text };
  const clientId = connect.clientId === '' ? `auto-${randomBytes(12).toString('hex')}` : connect.clientId;
  const login = { caller, rights: caller.mqtt.rights(clientId), clientId, will: undefined };
  return withWill(context, login, connect);
}

function withWill(context: FrontContext, login: Login, { will }: Connect): Login | Problem {
  if (will === undefined) return login;
  if (Buffer.byteLength(will.name) + will.payload.length + will.properties.length > willBytesMax)
    return { code: reason.packetTooLarge, text: `the will is larger than ${willBytesMax} bytes` };
  const problem = messageProblem(will, login.rights);
  if (problem?.isDenial === true && context.discardsDenied) return login;
  if (problem !== undefined) return { ...problem, text: `the will is refused: ${problem.text}` };
  const encoded = context.encoder.encode([withSender(will, login.clientId)]);
  if (encoded.kind !== 'done') return connectProblem(encoded);
  const [send] = encoded.value;
  if (send === undefined) throw new Error('a will was encoded to no record');
  const retain = will.retain ? retentionOf(will) : undefined;
  return { ...login, will: { record: send.records, delayMs: will.delaySeconds * 1000, retain } };
}

/** Returns why a client may not publish this message, or undefined if it may. */
export function messageProblem(
  { name, payload, properties }: MqttMessage,
  rights: MqttRights,
): Problem | undefined {
  const text = nameProblem(name);
  if (text !== undefined) return { code: reason.topicNameInvalid, text };
  if (payload.length > limits.bodyBytes)
    return { code: reason.quotaExceeded, text: `the payload is larger than ${limits.bodyBytes} bytes` };
  if (isBridgeState(name) && (payload.length > 1 || properties.length > 0))
    return {
      code: reason.quotaExceeded,
      text: "a bridge's state must have at most one byte and no properties",
    };
  if (rights.mayPublish(name)) return undefined;
  return {
    code: reason.notAuthorized,
    text: `user ${rights.user} may not publish to ${name}`,
    isDenial: true,
  };
}

function clientIdProblem({ clientId, version, isClean }: Connect): string | undefined {
  if (clientId === '' && version === 4 && !isClean) return 'a persistent session needs a client id';
  if (Buffer.byteLength(clientId) > clientIdBytesMax)
    return `the client id is longer than ${clientIdBytesMax} bytes`;
  return /\p{Cc}/u.test(clientId) ? 'the client id contains a control character' : undefined;
}

/** A user without rights gets no session (S43), so it can connect only if it asks to resume and keep nothing. */
function sessionRefusal(caller: Login['caller'], connect: Connect): Refusal | undefined {
  return connect.isClean && connect.sessionExpirySeconds === 0 ? undefined : caller.authorizeMessaging();
}
