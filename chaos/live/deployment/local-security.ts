import { randomBytes } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { AdminClient } from '../../../src/client/admin/admin-client.ts';
import type { Credentials } from '../../../src/client/index.ts';
import type { Dialer } from '../../../src/net/dialer.ts';
import { testAuthority, writeIdentity } from '../../host/certificates.ts';
import { clients, type HostLayout } from '../../host/layout.ts';
import { domain } from '../../host/slow/conditions.ts';
import { waitFor } from '../../host/wait.ts';
import { withCredentials, type Access } from './access.ts';
import { LocalAuth, refusalOf } from './local-auth.ts';

export interface SecurityFeatures {
  /** Whether all client and peer connections must use verified TLS. @default false */
  readonly hasTls?: boolean | undefined;
  /** Whether the cluster requires authentication. @default false */
  readonly hasUsers?: boolean | undefined;
  /** Whether the cluster accepts the tokens of an issuer in this process. This implies `hasUsers`. @default false */
  readonly hasIssuer?: boolean | undefined;
}

type Env = Readonly<Record<string, string>>;

/** The configuration that one feature adds to the harness's clients, to the servers and to `flotilla` commands. */
interface Settings {
  readonly admin: Access;
  readonly serverEnv: Env;
  readonly operatorEnv: Env;
}

const disabled: Settings = { admin: {}, serverEnv: {}, operatorEnv: {} };
const setupMs = 30_000;
/** Certificates, signatures and the tokens of applications stay valid during the largest clock jump. */
const validDays = 11 * 365;
const dayMs = 86_400_000;
const userName = 'services';
const allowed = { topic: ['pub', 'sub'], group: ['sub'], mqtt: ['pub', 'sub'] } as const;

const newSecret = (): string => randomBytes(32).toString('hex');

/** The certificates, users and token issuer of a local cluster. Each of them is optional. */
export class LocalSecurity implements Disposable {
  /** The stored user to which every token maps. It may send and receive everything, and administer nothing. */
  readonly user: Credentials = { accessKey: userName, secretKey: newSecret() };
  /** Authenticates as the administrator in `auth.adminFile`, if the cluster has users. */
  readonly admin: Access & { readonly dialer: Dialer };
  readonly auth: LocalAuth | undefined;
  /** The configuration of every broker and NameServer. */
  readonly serverEnv: Env;
  /** The variables with which a `flotilla` command connects as the administrator. */
  readonly operatorEnv: Env;

  private constructor(tls: Settings, users: Settings, auth: LocalAuth | undefined) {
    this.admin = withCredentials(tls.admin, users.admin.credentials);
    this.auth = auth;
    this.serverEnv = { ...tls.serverEnv, ...users.serverEnv, ...auth?.env };
    this.operatorEnv = { ...tls.operatorEnv, ...users.operatorEnv };
  }

  /** @param layout the servers' network namespaces. If undefined, all servers listen on loopback. */
  static async start(
    outDir: string,
    { hasTls, hasUsers, hasIssuer }: SecurityFeatures,
    layout?: HostLayout,
  ): Promise<LocalSecurity> {
    const dir = resolve(outDir, 'keys');
    const tls = hasTls === true ? await setUpTls(dir, layout) : disabled;
    const users = hasUsers === true || hasIssuer === true ? await setUpUsers(dir) : disabled;
    const auth = hasIssuer === true ? await setUpTokens(dir, hasTls === true, layout) : undefined;
    return new LocalSecurity(tls, users, auth);
  }

  /** Returns the access of the stored user. With an issuer, it presents new long-lived tokens instead of its secret key. */
  application(): Access {
    if (this.admin.credentials === undefined) return this.admin;
    return withCredentials(this.admin, this.auth?.renewing('application', validDays * dayMs) ?? this.user);
  }

  /** Creates the stored user if the cluster has users, and waits until every broker authenticates it. */
  async createUser(
    brokers: readonly { readonly name: string; readonly clientAddress: string }[],
  ): Promise<void> {
    if (this.admin.credentials === undefined) return;
    const addresses = brokers.map(({ clientAddress }) => clientAddress);
    using admin = new AdminClient({ addresses, dialer: this.admin.dialer, timeoutMs: setupMs });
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
    // The user is enabled last, so a broker that authenticates it also has the rules.
    await admin.setUser({ name, administrator: false, enabled: true });
    const credentials = this.auth?.renewing('setup') ?? this.user;
    for (const broker of brokers) {
      const isAccepted = async (): Promise<boolean> =>
        (await refusalOf({ ...broker, ...this.admin }, credentials)) === undefined;
      await waitFor(`the first login at ${broker.name}`, isAccepted, { timeoutMs: setupMs, everyMs: 100 });
    }
  }

  [Symbol.dispose](): void {
    this.auth?.[Symbol.dispose]();
  }
}

/** Returns a deployment's brokers as an application sees them, without an administrator's rights. */
export function applicationBrokers<Broker extends Access>({
  brokers,
  security,
}: {
  readonly brokers: readonly Broker[];
  readonly security?: LocalSecurity;
}): readonly Broker[] {
  const access = security?.application();
  return brokers.map((broker) => ({ ...broker, ...access }));
}

async function setUpUsers(dir: string): Promise<Settings> {
  const credentials = { accessKey: 'root', secretKey: newSecret() };
  const [adminFile, secretsFile] = [join(dir, 'admin.key'), join(dir, 'secrets.key')];
  await mkdir(dir, { recursive: true, mode: 0o700 });
  await writeFile(adminFile, `${credentials.accessKey}:${credentials.secretKey}`, { mode: 0o600 });
  await writeFile(secretsFile, newSecret(), { mode: 0o600 });
  const serverEnv = {
    FLOTILLA_AUTH__ENABLED: 'true',
    FLOTILLA_AUTH__ADMIN_FILE: adminFile,
    FLOTILLA_AUTH__SECRETS_KEY_FILE: secretsFile,
    FLOTILLA_AUTH__CLOCK_SKEW: `${validDays}d`,
  };
  return { admin: { credentials }, serverEnv, operatorEnv: { FLOTILLA_CREDENTIALS_FILE: adminFile } };
}

async function setUpTls(dir: string, layout?: HostLayout): Promise<Settings> {
  const [server, peer] = [await certify(dir, 'server', layout), await certify(dir, 'peer', layout)];
  const serverEnv = {
    FLOTILLA_TLS__REQUIRED: 'true',
    FLOTILLA_TLS__CERT_FILE: server.certFile,
    FLOTILLA_TLS__KEY_FILE: server.keyFile,
    FLOTILLA_TLS__CA_FILE: server.caFile,
    FLOTILLA_PEER_TLS__CERT_FILE: peer.certFile,
    FLOTILLA_PEER_TLS__KEY_FILE: peer.keyFile,
    FLOTILLA_PEER_TLS__CA_FILE: peer.caFile,
  };
  return { admin: { tls: { ca: server.ca } }, serverEnv, operatorEnv: { FLOTILLA_CA_FILE: server.caFile } };
}

async function setUpTokens(dir: string, hasTls: boolean, layout?: HostLayout): Promise<LocalAuth> {
  return LocalAuth.start({
    ...(await certify(dir, 'issuer', layout)),
    host: layout?.address(clients) ?? '127.0.0.1',
    user: userName,
    allowsPlaintext: !hasTls && layout !== undefined,
  });
}

/** Creates a certificate authority in `DIR/NAME`, and one certificate that covers every address of the run. */
async function certify(
  dir: string,
  name: string,
  layout?: HostLayout,
): Promise<Readonly<Record<'ca' | 'cert' | 'key' | 'caFile' | 'certFile' | 'keyFile', string>>> {
  const authority = testAuthority(`chaos ${name} authority`, {
    validity: [-validDays, validDays],
    addresses: layout?.nodes.map((node) => layout.address(node)),
    hostNames: [`*.${domain}`],
  });
  const [identity, folder] = [authority.issue(name), join(dir, name)];
  await mkdir(folder, { recursive: true, mode: 0o700 });
  return { ca: authority.cert, ...identity, ...writeIdentity(folder, name, identity, authority) };
}
