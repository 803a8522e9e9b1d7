import { done } from '../../errors/outcome.ts';
import { signingDialer, withHeaders, type Dialer } from '../../net/dialer.ts';
import { LoopbackCredentials } from '../../net/loopback-credentials.ts';
import type { KeyPair } from '../../net/signature.ts';
import type { Admission, LoginRights } from '../authenticators.ts';
import type { Visitor } from '../visit.ts';

/** What the dashboard presents when it calls the cluster for a visitor. */
export interface VisitorCredentials {
  /** Visitors share cluster connections only if their users and these ids are equal. */
  readonly id: string;
  /** Signs the calls. */
  readonly keys?: KeyPair;
  /** Returns the `authorization` header of the next call. It changes over time. */
  readonly authorization?: () => string;
}

/** A visitor who is logged in, or any visitor if authentication is disabled. */
export interface Identified extends Omit<Visitor, 'mayChange'> {
  readonly subject: LoginRights['subject'];
  readonly credentials: VisitorCredentials;
}

export const anonymous: Identified = {
  user: undefined,
  isAdministrator: true,
  subject: undefined,
  credentials: { id: '' },
};

export function dialerFor(
  { keys, authorization }: VisitorCredentials,
  dialer: Dialer,
  mayCallRemotely: boolean,
): Dialer {
  if (authorization !== undefined) {
    const channel = mayCallRemotely ? dialer : { ...dialer, credentials: new LoopbackCredentials() };
    return withHeaders(channel, () => ({ authorization: authorization() }));
  }
  return keys === undefined ? dialer : signingDialer(dialer, keys);
}

export function identified(
  { user, administrator, subject }: LoginRights,
  credentials: VisitorCredentials,
): Admission<Identified> {
  return done({ user, isAdministrator: administrator, subject, credentials });
}
