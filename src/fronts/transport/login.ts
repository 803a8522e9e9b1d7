import { refused, type Checked } from '../../errors/outcome.ts';
import { passwordCredentials, type Caller, type Gateway } from '../../gateway/api.ts';

const noCredentials = refused(
  'UNAUTHORIZED',
  'authentication is required; send the access key as the user name and the secret key as the password',
);

/** Authenticates a client that sends its access key and secret key. If authentication is disabled, both are ignored. */
export function logInWithPassword(
  gateway: Gateway,
  origin: { readonly protocol: string; readonly address: string },
  userName: string | undefined,
  password: Buffer | string | undefined,
): Checked<Caller> {
  if (!gateway.requiresCredentials) return gateway.authenticate(undefined, origin);
  if (userName === undefined || password === undefined)
    return gateway.refuseLogin(userName ?? '', origin, noCredentials);
  return gateway.authenticate(
    passwordCredentials({ accessKey: userName, secretKey: Buffer.from(password) }),
    origin,
  );
}
