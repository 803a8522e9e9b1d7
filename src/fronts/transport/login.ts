import { refused } from '../../errors/outcome.ts';
import {
  passwordCredentials,
  type Authenticated,
  type Caller,
  type Gateway,
  type Origin,
} from '../../gateway/api.ts';
import { tokenUserName } from '../../model/identity/subjects.ts';
import { nextTurn, type Clock } from '../../runtime/clock.ts';

const noCredentials = refused(
  'UNAUTHORIZED',
  'authentication is required; send the access key as the user name and the secret key as the password',
);

/**
 * Authenticates a client by its user name and password, which are an access key and a secret key, or `$token` and a token. A client
 * without a password is authenticated by its certificate. If authentication is disabled, all of these are ignored.
 */
export function logInWithPassword(
  gateway: Gateway,
  origin: Origin,
  userName: string | undefined,
  password: Buffer | string | undefined,
): Authenticated<Caller> {
  const usesCertificate = origin.security?.certificate !== undefined && (password?.length ?? 0) === 0;
  if (!gateway.requiresCredentials || usesCertificate) return gateway.authenticate(undefined, origin);
  if (userName === undefined || password === undefined)
    return gateway.refuseLogin(userName ?? '', origin, noCredentials);
  if (userName === tokenUserName) return gateway.authenticate({ token: password.toString().trim() }, origin);
  return gateway.authenticate(
    passwordCredentials({ accessKey: userName, secretKey: Buffer.from(password) }),
    origin,
  );
}

/** Resolves once a connection has reported a close that had arrived together with its first bytes. Node.js reads it one turn later. */
export async function afterPendingClose(clock: Clock): Promise<void> {
  await nextTurn(clock);
  await nextTurn(clock);
}
