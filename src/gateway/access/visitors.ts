import { randomBytes } from 'node:crypto';
import type { IssuerSettings } from '../../config/identity-keys.ts';
import type { SecuritySettings } from '../../config/types.ts';
import { done, type Checked } from '../../errors/outcome.ts';
import type { Dialer } from '../../net/dialer.ts';
import type { KeyPair } from '../../net/signature.ts';
import type { ClientCertificate } from '../../net/socket-security.ts';
import { passwordCredentials, type Authenticator } from './authenticator.ts';
import type { Rights } from './rights.ts';
import { SecretBox } from './secret-box.ts';
import type { Security } from './security.ts';
import type { Authenticated, SubjectAuthenticator } from './subjects/subject-authenticator.ts';

interface SubjectVisitors {
  readonly issuers: readonly IssuerSettings[];
  readonly sealer: SecretBox;
  readonly mayCallRemotely: boolean;
  readonly byToken: (token: string) => Authenticated<Rights>;
  readonly byCertificate: (
    certificate: ClientCertificate,
  ) => Authenticated<{ readonly rights: Rights; readonly forward: () => string }>;
}

/** What the dashboard needs to authenticate its visitors and to call the cluster for them. `src/dashboard/authenticators.ts` describes the fields. */
export interface Visitors {
  readonly dialer: Dialer;
  readonly identify: ((keys: KeyPair) => Checked<Rights>) | undefined;
  readonly subjects: SubjectVisitors | undefined;
}

export function visitorsOf(
  { auth, namesrvCaFile }: SecuritySettings,
  security: Security,
  authenticator: Authenticator,
  subjects: SubjectAuthenticator | undefined,
): Visitors {
  return {
    dialer: security.dialerOf(undefined),
    identify: auth && ((keys) => authenticator.authenticate(passwordCredentials(keys))),
    subjects: subjects && {
      issuers: auth?.issuers ?? [],
      // Anyone can start a login, so pending logins are sealed with a key that protects nothing else.
      sealer: SecretBox.parse(randomBytes(32).toString('hex'), 'the key of pending logins'),
      mayCallRemotely: namesrvCaFile !== undefined || auth?.allowsPlaintextTokens === true,
      // The dashboard has received the token from the provider, and not from a client.
      byToken: (token) => subjects.byToken(token, true),
      byCertificate(certificate) {
        const login = subjects.byCertificate(certificate);
        if (login.kind !== 'done') return login;
        return done({ rights: login.value, forward: () => subjects.forward(login.value) ?? '' });
      },
    },
  };
}
