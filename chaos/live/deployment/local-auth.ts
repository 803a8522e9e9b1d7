import { randomBytes } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { AdminClient } from '../../../src/client/admin/admin-client.ts';
import { ProduceStream } from '../../../src/client/wire/produce/produce-stream.ts';
import { FlotillaError } from '../../../src/errors/flotilla-error.ts';
import { bearerDialer, plainDialer, signingDialer, type Dialer } from '../../../src/net/dialer.ts';
import { waitFor } from '../../host/wait.ts';
import { audience, TokenIssuer, type IssuedToken } from './token-issuer.ts';

export const tokenLifetimeMs = 10_000;
/** How long after its expiry the servers accept a token. */
export const clockSkewMs = 1000;
const setupMs = 30_000;
const allowed = { topic: ['pub', 'sub'], group: ['sub'], mqtt: ['pub', 'sub'] } as const;

const newSecret = (): string => randomBytes(32).toString('hex');

/** The credentials and the token issuer of a local cluster that requires authentication. */
export class LocalAuth implements Disposable {
  readonly issuer: TokenIssuer;
  /** The stored user to which every token maps. It may send and receive everything, and administer nothing. */
  readonly user = { accessKey: 'services', secretKey: newSecret() };
  /** Signs as the administrator in `auth.adminFile`. */
  readonly adminDialer: Dialer;
  /** The configuration of every broker and NameServer. */
  readonly env: Readonly<Record<string, string>>;

  private constructor(issuer: TokenIssuer, adminSecret: string, files: Readonly<Record<string, string>>) {
    this.issuer = issuer;
    this.adminDialer = signingDialer(plainDialer, { accessKey: 'root', secretKey: Buffer.from(adminSecret) });
    const users = [{ claim: 'azp', value: 'harness', user: this.user.accessKey }];
    const entry = { issuer: issuer.url, audience, clockSkew: `${clockSkewMs}ms`, users };
    this.env = { FLOTILLA_AUTH__ENABLED: 'true', FLOTILLA_AUTH__OIDC: JSON.stringify([entry]), ...files };
  }

  /** @param dir the directory for the key files */
  static async start(dir: string): Promise<LocalAuth> {
    const [adminFile, secretsFile, adminSecret] = [
      resolve(dir, 'admin.key'),
      resolve(dir, 'secrets.key'),
      newSecret(),
    ];
    await mkdir(dir, { recursive: true });
    await writeFile(adminFile, `root:${adminSecret}`, { mode: 0o600 });
    await writeFile(secretsFile, newSecret(), { mode: 0o600 });
    const files = { FLOTILLA_AUTH__ADMIN_FILE: adminFile, FLOTILLA_AUTH__SECRETS_KEY_FILE: secretsFile };
    return new LocalAuth(await TokenIssuer.start(), adminSecret, files);
  }

  /** Creates the stored user, and waits until every broker accepts its tokens. */
  async createUser(
    brokers: readonly { readonly name: string; readonly clientAddress: string }[],
  ): Promise<void> {
    const addresses = brokers.map(({ clientAddress }) => clientAddress);
    using admin = new AdminClient({ addresses, dialer: this.adminDialer, timeoutMs: setupMs });
    const { accessKey: name, secretKey } = this.user;
    await admin.setUser({ name, secretKey, administrator: false, enabled: false });
    for (const resource of ['topic', 'group', 'mqtt'] as const)
      await admin.setRule(name, {
        effect: 'allow',
        resource,
        match: 'prefix',
        name: '',
        actions: allowed[resource],
      });
    // The user is enabled last, so a broker that accepts a token also has the rules.
    await admin.setUser({ name, administrator: false, enabled: true });
    for (const broker of brokers) {
      const isAccepted = async (): Promise<boolean> =>
        (await refusalOf(broker, this.issue('setup'))) === undefined;
      await waitFor(`the first token at ${broker.name}`, isAccepted, { timeoutMs: setupMs, everyMs: 100 });
    }
  }

  issue(
    subject: string,
    lifetimeMs = tokenLifetimeMs,
    claims: Readonly<Record<string, unknown>> = {},
  ): IssuedToken {
    return this.issuer.issue({ sub: subject, azp: 'harness', ...claims }, lifetimeMs);
  }

  /** Returns a dialer that replaces its token after half of the token's lifetime. */
  renewingDialer(subject: string): Dialer {
    let issued = this.issue(subject);
    return bearerDialer(plainDialer, () => {
      if (Date.now() > issued.expiresAtMs - tokenLifetimeMs / 2) issued = this.issue(subject);
      return issued.token;
    });
  }

  [Symbol.dispose](): void {
    this.issuer[Symbol.dispose]();
  }
}

/** Presents a token to one broker, without a retry. Returns undefined if the broker accepts it. */
export async function refusalOf(
  { clientAddress }: { readonly clientAddress: string },
  { token }: IssuedToken,
): Promise<FlotillaError | undefined> {
  try {
    const dialer = { ...bearerDialer(plainDialer, () => token), transport: 'grpc' } as const;
    await using _stream = await ProduceStream.connect(clientAddress, { dialer });
    return undefined;
  } catch (error) {
    if (error instanceof FlotillaError) return error;
    throw error;
  }
}
