import {
  clientEventLimits,
  leaderCauses,
  normalReason,
  type ClientCause,
} from '../../../model/sessions/client-events.ts';
import { reason, type Problem } from '../wire/packets.ts';

export type Cause = Omit<ClientCause, 'address'>;

export const clientCauses = {
  normal: { reason: normalReason, detail: 'the client sent DISCONNECT' },
  lost: { reason: 'connection_lost', detail: 'the connection closed without a DISCONNECT' },
} as const satisfies Record<string, Cause>;

/** Subscribers and log queries depend on these identifiers, so they must not change. */
const reasons = new Map<number, string>([
  [reason.malformedPacket, 'protocol_error'],
  [reason.protocolError, 'protocol_error'],
  [reason.topicAliasInvalid, 'protocol_error'],
  [reason.packetTooLarge, 'packet_too_large'],
  [reason.clientIdNotValid, 'invalid_name'],
  [reason.topicNameInvalid, 'invalid_name'],
  [reason.topicFilterInvalid, 'invalid_name'],
  [reason.badUserNameOrPassword, 'bad_credentials'],
  [reason.notAuthorized, leaderCauses.userDeleted.reason],
  [reason.serverUnavailable, 'broker_unavailable'],
  [reason.serverBusy, 'broker_unavailable'],
  [reason.serverShuttingDown, 'broker_stopping'],
  [reason.useAnotherServer, 'broker_drained'],
  [reason.keepAliveTimeout, 'keepalive_timeout'],
  [reason.sessionTakenOver, leaderCauses.takeover.reason],
  [reason.quotaExceeded, 'quota_exceeded'],
  [reason.administrativeAction, leaderCauses.deleted.reason],
]);

export function causeOf({ code, text }: Problem): Cause {
  return { reason: reasons.get(code) ?? 'other', detail: truncate(text) };
}

/** Returns the cause for a client's DISCONNECT with this reason code. */
export function disconnectCause(code: number): Cause {
  if (code < reason.unspecifiedError) return clientCauses.normal;
  return {
    reason: 'client_error',
    detail: `the client sent DISCONNECT with reason code 0x${code.toString(16)}`,
  };
}

/** Truncates by copying, because a slice would keep the whole string in memory. */
export function truncate(text: string): string {
  const { textChars } = clientEventLimits;
  return text.length <= textChars ? text : Buffer.from(text.slice(0, textChars)).toString();
}
