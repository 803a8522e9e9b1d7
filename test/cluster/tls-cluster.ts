import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { flotilla, type Run } from '../cli/flotilla.ts';
import { testAuthority, writeIdentity, type TestAuthority } from '../../chaos/host/certificates.ts';
import { startInProcess, type InProcessOptions } from '../support/in-process-cluster.ts';
import { tempDir } from '../support/temp-dir.ts';

export interface TlsCluster {
  readonly cluster: LocalCluster;
  readonly dir: string;
  readonly caFile: string;
  readonly adminFile: string;
  /** Runs a command as the administrator. */
  readonly run: (...args: string[]) => Promise<Run>;
  /** Replaces the peer certificate of all processes. The validity is in days from now. */
  readonly renewPeers: (validity?: Parameters<TestAuthority['issue']>[1]) => void;
}

/**
 * Starts servers with users, required TLS and mutual TLS between them, all on IP addresses. All of them are child processes,
 * unless `processes` lists those that are.
 */
export async function startTlsCluster(
  t: ExecutionContext,
  options: Partial<InProcessOptions> = {},
): Promise<TlsCluster> {
  const dir = tempDir(t);
  const [clients, peers] = [testAuthority('clients'), testAuthority('peers')];
  const [adminFile, secretsFile, peerDir] = [
    join(dir, 'admin.key'),
    join(dir, 'secrets.key'),
    join(dir, 'peer'),
  ];
  mkdirSync(peerDir);
  writeFileSync(adminFile, `root:${randomBytes(24).toString('hex')}`);
  writeFileSync(secretsFile, randomBytes(32).toString('hex'));
  const own = writeIdentity(dir, 'server', clients.issue('server'), clients);
  const peer = writeIdentity(peerDir, 'peer', peers.issue('peer'), peers);
  const env = {
    FLOTILLA_AUTH__ENABLED: 'true',
    FLOTILLA_AUTH__ADMIN_FILE: adminFile,
    FLOTILLA_AUTH__SECRETS_KEY_FILE: secretsFile,
    FLOTILLA_TLS__CERT_FILE: own.certFile,
    FLOTILLA_TLS__KEY_FILE: own.keyFile,
    FLOTILLA_TLS__CA_FILE: own.caFile,
    FLOTILLA_TLS__REQUIRED: 'true',
    FLOTILLA_PEER_TLS__CERT_FILE: peer.certFile,
    FLOTILLA_PEER_TLS__KEY_FILE: peer.keyFile,
    FLOTILLA_PEER_TLS__CA_FILE: peer.caFile,
  };
  const all = { brokers: 3, segmentBytes: 4 << 20, ...options, env } as const;
  const cluster = await (options.processes === undefined ? LocalCluster.start(all) : startInProcess(all));
  t.teardown(() => cluster.stop());
  const cliEnv = {
    FLOTILLA_NAMESRV: cluster.namesrvAddresses.join(),
    FLOTILLA_CA_FILE: own.caFile,
    FLOTILLA_CREDENTIALS_FILE: adminFile,
  };
  return {
    cluster,
    dir,
    caFile: own.caFile,
    adminFile,
    run: (...args) => flotilla(args, cliEnv),
    renewPeers: (validity) => void writeIdentity(peerDir, 'peer', peers.issue('peer', validity), peers),
  };
}
