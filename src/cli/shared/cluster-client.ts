import { readFileSync } from 'node:fs';
import { expandHome } from '../../config/home-path.ts';
import { decodeText } from '../../config/text-file.ts';
import { formatDuration } from '../../config/units.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { AdminClient } from '../../client/admin/admin-client.ts';
import type { ConnectOptions } from '../../client/connect/connect-options.ts';
import { targetFault } from '../../net/address.ts';
import { plainDialer, signingDialer, type Dialer } from '../../net/dialer.ts';
import { parseCertificates, pemOf } from '../../net/pem.ts';
import { tlsCredentials } from '../../net/tls-credentials.ts';
import { parseFile } from '../../net/tls-material.ts';
import { parseKeyPair, type KeyPair } from '../../net/signature.ts';
import { currentContext, readContext, type Context } from './contexts.ts';
import type { ClusterOptions } from './options.ts';
import { note } from './format.ts';

const DEFAULT_NAMESRV = '127.0.0.1:9876';

/** The options that select a cluster. */
type Target = Pick<ClusterOptions, 'namesrv' | 'context'>;

/**
 * Returns the cluster's addresses from the first of these sources that is set:
 * 1. `--namesrv` or `--context`
 * 2. `FLOTILLA_NAMESRV`
 * 3. the current context
 * 4. the default port on this machine
 *
 * `--namesrv` and `FLOTILLA_NAMESRV` accept lists separated by commas, semicolons or spaces.
 * @throws FlotillaError USAGE, CONFIG_INVALID
 */
export function clusterAddresses(options: Target): readonly string[] {
  const texts = options.namesrv ?? [variable('FLOTILLA_NAMESRV', options) ?? ''];
  const source = options.namesrv === undefined ? 'FLOTILLA_NAMESRV' : '--namesrv';
  const addresses = texts.flatMap((text) => text.split(/[,;\s]+/)).filter((address) => address !== '');
  for (const address of addresses) {
    const fault = targetFault(address);
    if (fault !== undefined) throw new FlotillaError('USAGE', `${source}: "${address}": ${fault}`);
  }
  if (addresses.length > 0) return addresses;
  if (options.namesrv === undefined) return contextOf(options)?.namesrv ?? [DEFAULT_NAMESRV];
  throw new FlotillaError('USAGE', '--namesrv is empty: expected host:port');
}

/**
 * Returns the context (saved connection settings) that `--context` names, or else the current context. If the user gave explicit
 * addresses, the current context is ignored, so that its credentials are not sent to another cluster.
 */
function contextOf(options: Target): Context | undefined {
  if (options.context !== undefined) return readContext(options.context);
  return areAddressesGiven(options) ? undefined : currentContext();
}

function areAddressesGiven(options: Target): boolean {
  return options.namesrv !== undefined || variable('FLOTILLA_NAMESRV', options) !== undefined;
}

/**
 * Whether the user specified a cluster through an option, an environment variable or a context, instead of relying on the default
 * address.
 */
export function isClusterNamed(options: Target): boolean {
  return areAddressesGiven(options) || contextOf(options) !== undefined;
}

type SecurityOptions = Pick<ClusterOptions, 'credentials' | 'ca'> & Target;

/**
 * Returns a dialer that opens connections with the configured CA certificates and credentials.
 * @throws FlotillaError CONFIG_INVALID
 */
export function clusterDialer(options: SecurityOptions): Dialer {
  const authorities = authoritiesOf(options);
  const keys = keysOf(options);
  const secured = authorities && tlsCredentials({ ca: authorities });
  const dialer = secured === undefined ? plainDialer : { ...plainDialer, credentials: secured };
  return keys === undefined ? dialer : signingDialer(dialer, keys);
}

/**
 * Converts the connection flags to options for the SDK's `connect`. The options include `wait: false`, so `connect` returns
 * before the client has reached the cluster.
 * @throws FlotillaError CONFIG_INVALID or USAGE
 */
export function clusterConnection(options: ClusterOptions): ConnectOptions {
  const ca = authoritiesOf(options);
  const keys = keysOf(options);
  return {
    addresses: clusterAddresses(options),
    tls: ca && { ca },
    credentials: keys && { accessKey: keys.accessKey, secretKey: keys.secretKey.toString() },
    timeoutMs: options.timeout,
    wait: false,
  };
}

export function keysOf(options: SecurityOptions): KeyPair | undefined {
  const file = selectedFile('credentials', 'FLOTILLA_CREDENTIALS_FILE', options);
  return file && parseKeyPair(decodeText(file.bytes, file.path), file.path);
}

function authoritiesOf(options: SecurityOptions): Buffer | undefined {
  const file = selectedFile('ca', 'FLOTILLA_CA_FILE', options);
  return file && pemOf(parseFile(file.path, file.bytes, parseCertificates));
}

/** Reads the file that the flag names, or else the environment variable, or else the context. */
function selectedFile(
  key: 'ca' | 'credentials',
  variableName: string,
  options: SecurityOptions,
): { readonly path: string; readonly bytes: Buffer } | undefined {
  const read = (path: string | undefined, source: string): ReturnType<typeof selectedFile> =>
    path === undefined ? undefined : { path, bytes: readFile(path, source) };
  return (
    read(options[key], `--${key}`) ??
    read(variable(variableName, options), variableName) ??
    read(contextOf(options)?.[key], `"${key}" in the context`)
  );
}

/**
 * Reads an environment variable. Returns undefined if the variable is unset or empty, or if `--context` was given, because that
 * flag overrides the environment.
 */
function variable(name: string, { context }: Target): string | undefined {
  const value = process.env[name];
  return value === '' || context !== undefined ? undefined : value;
}

/** @param source the flag, variable or key that names the file */
export function readFile(path: string, source: string): Buffer {
  try {
    return readFileSync(expandHome(path));
  } catch (error) {
    throw new FlotillaError('CONFIG_INVALID', `${source}: cannot read ${path}`, {
      cause: error,
      next: 'check the path and the permissions of the file',
    });
  }
}

export function stillTrying({ timeout }: ClusterOptions, reason: string): string {
  return `no response yet, retrying for up to ${formatDuration(timeout)}: ${reason}`;
}

/**
 * Calls `use` with an admin client, and closes the client afterwards. The client retries each request on all of the cluster's
 * addresses until --timeout expires.
 */
export async function withAdmin<T>(
  options: ClusterOptions,
  use: (admin: AdminClient) => Promise<T>,
): Promise<T> {
  using admin = new AdminClient({
    addresses: clusterAddresses(options),
    timeoutMs: options.timeout,
    dialer: clusterDialer(options),
    persistent: true,
    onSilence: (reason) => note(stillTrying(options, reason)),
  });
  return await use(admin);
}
