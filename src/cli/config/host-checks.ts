import { accessSync, constants, existsSync, readFileSync, statSync } from 'node:fs';
import { isIP } from 'node:net';
import { dirname, resolve } from 'node:path';
import { paths } from '../../commitlog/format/paths.ts';
import { checkIdentity, readIdentity } from '../../commitlog/open/identity.ts';
import type { BrokerConfig, SecuritySettings } from '../../config/types.ts';
import { FlotillaError, toError } from '../../errors/flotilla-error.ts';
import { Security } from '../../gateway/access/security.ts';
import { ResourceStack } from '../../lifecycle/resource-stack.ts';
import { isLoopback, joinAddress, splitAddress } from '../../net/address.ts';
import { validityProblems } from '../../model/diagnostics.ts';
import { Listener } from '../../net/listener.ts';
import { parseCertificates } from '../../net/pem.ts';
import { systemClock } from '../../runtime/clock.ts';
import { systemDisk } from '../../runtime/disk.ts';
import { issuerFileProblems } from './issuer-files.ts';

/**
 * Loads the key and certificate files in the same way as a server does at startup. In addition, rejects expired certificates and
 * unusable files of token issuers. It contacts no issuer.
 */
export async function checkSecurity(settings: SecuritySettings): Promise<void> {
  await using stack = new ResourceStack();
  const security = await Security.open(settings, { clock: systemClock, stack, isOffline: true });
  const issuerProblems = await Promise.all((settings.auth?.issuers ?? []).map(issuerFileProblems));
  const [fault] = [...validityProblems(security.certificates), ...issuerProblems.flat()];
  if (fault !== undefined) throw invalid(fault);
}

const peerUsages = ['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2'];

/** Yields the reasons why other processes will probably reject this broker's peer certificate. */
export function* peerCertificateWarnings({
  security: { peerTls },
  members,
  name,
}: BrokerConfig): Generator<string> {
  if (peerTls === undefined) return;
  const { certFile, caFile } = peerTls;
  const chain = parseCertificates(readFileSync(certFile));
  const [own] = chain;
  if (
    !parseCertificates(readFileSync(caFile)).some(({ publicKey }) =>
      chain.some((each) => each.verify(publicKey)),
    )
  )
    yield `no certificate authority in ${caFile} has signed ${certFile}`;
  // Node.js exposes the extended key usage as `keyUsage`, which is undefined if the certificate allows every use.
  const usages: unknown = own.keyUsage;
  if (Array.isArray(usages) && !peerUsages.every((usage) => usages.includes(usage)))
    yield `${certFile} must allow both serverAuth and clientAuth`;
  const { host } = splitAddress(members.find((member) => member.name === name)?.peerAddress ?? ':0');
  if ((isIP(host) === 0 ? own.checkHost(host) : own.checkIP(host)) === undefined)
    yield `${certFile} is not valid for ${host}, the peer address in members`;
}

/**
 * Checks that this host can listen on the addresses. Does not check whether the ports are free, because the broker or NameServer
 * is usually already running.
 * @param addresses maps each configuration key to its listen address
 */
export async function checkAddresses(addresses: Readonly<Record<string, string | undefined>>): Promise<void> {
  const seen: (readonly [string, string])[] = [];
  for (const [key, address] of Object.entries(addresses)) {
    if (address === undefined) continue;
    const clash = seen.find(([, other]) => overlap(address, other));
    if (clash !== undefined) throw invalid(`${clash[0]} and ${key} use the same port: ${address}`);
    seen.push([key, address]);
    try {
      (
        await Listener.listen(joinAddress({ ...splitAddress(address), port: 0 }), (socket) =>
          socket.destroy(),
        )
      ).close();
    } catch (error) {
      throw invalid(
        `${key}: this host cannot listen on ${address}: ${toError(error).message}; to validate another host's configuration, pass --keys-only`,
      );
    }
  }
}

function overlap(one: string, other: string): boolean {
  const [a, b] = [splitAddress(one), splitAddress(other)];
  const isWildcard = [a.host, b.host].some((host) => host === '0.0.0.0' || host === '::');
  const isLocalhost = [a.host, b.host].includes('localhost') && isLoopback(one) && isLoopback(other);
  return a.port === b.port && a.port !== 0 && (a.host === b.host || isWildcard || isLocalhost);
}

/** Checks that the data directory is writable and does not belong to another broker. Does not create or lock the directory. */
export function checkDataDir({ dataDir, clusterName, group, name, commitLog }: BrokerConfig): void {
  let existing = resolve(dataDir);
  while (!existsSync(existing)) existing = dirname(existing);
  if (!statSync(existing).isDirectory()) throw invalid(`dataDir: ${existing} is not a directory`);
  try {
    accessSync(existing, constants.R_OK | constants.W_OK | constants.X_OK);
  } catch (error) {
    throw invalid(`dataDir: this user cannot write to ${existing}: ${toError(error).message}`);
  }
  if (!existsSync(paths.identity(dataDir))) return;
  const expected = {
    clusterId: clusterName,
    groupId: group,
    nodeId: name,
    segmentBytes: commitLog.segmentBytes,
  };
  checkIdentity(dataDir, readIdentity({ disk: systemDisk, dir: dataDir }), expected);
}

function invalid(message: string): FlotillaError {
  return new FlotillaError('CONFIG_INVALID', message);
}
