import { readFile } from 'node:fs/promises';
import { decodeText } from '../../config/text-file.ts';
import type { AuthSettings, SecuritySettings } from '../../config/types.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { ResourceStack } from '../../lifecycle/resource-stack.ts';
import { TlsFiles } from '../../net/tls-files.ts';
import type { TlsHolder } from '../../net/tls-holder.ts';
import type { TlsPaths } from '../../net/tls-material.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { GatewayLogger } from '../logger.ts';
import { Issuer, type IssuerKeys } from './subjects/issuer.ts';

export type TlsRole = 'client' | 'authorities' | 'peer' | 'namesrv';

/** The contents of the key files at startup. */
export type KeyTexts = Readonly<Record<'adminFile' | 'secretsKeyFile', string>>;

/** The keys and certificates that a process has loaded from files and identity providers. */
export interface KeyMaterial {
  /** Undefined if authentication is disabled. */
  readonly texts: KeyTexts | undefined;
  readonly tls: ReadonlyMap<TlsRole, TlsHolder>;
  readonly issuers: readonly IssuerKeys[];
}

export interface LoadOptions {
  readonly clock: Clock;
  readonly stack: ResourceStack;
  readonly logger?: GatewayLogger;
  /** Only checks the files: no issuer is contacted, and the result accepts no tokens or certificates. @default false */
  readonly isOffline?: boolean;
}

/**
 * Reads the configured files, and keeps the TLS files and the issuers' keys up to date until `stack` is disposed.
 * @throws FlotillaError CONFIG_INVALID
 */
export async function loadKeyMaterial(
  settings: SecuritySettings,
  { clock, stack, logger, isOffline }: LoadOptions,
): Promise<KeyMaterial> {
  const { auth } = settings;
  const texts = auth && {
    adminFile: await readText(auth, 'adminFile'),
    secretsKeyFile: await readText(auth, 'secretsKeyFile'),
  };
  const tls = new Map<TlsRole, TlsHolder>();
  for (const [role, section, paths] of tlsPathsOf(settings)) {
    if (paths === undefined) continue;
    const onChange = (problem: Error | undefined): void => report(logger, paths, problem);
    tls.set(role, stack.use(await TlsFiles.open({ paths, section, onChange })));
  }
  const issuers = isOffline === true ? [] : (auth?.issuers ?? []);
  return { texts, tls, issuers: issuers.map((issuer) => stack.use(new Issuer(clock, issuer, logger))) };
}

function tlsPathsOf({
  auth,
  tls,
  namesrvCaFile,
  peerTls,
}: SecuritySettings): readonly (readonly [TlsRole, section: string, TlsPaths | undefined])[] {
  const ca = (caFile: string | undefined): TlsPaths | undefined =>
    caFile === undefined ? undefined : { caFile };
  return [
    ['client', 'tls', tls && { certFile: tls.certFile, keyFile: tls.keyFile }],
    ['authorities', 'auth.certificates', ca(auth?.certificates?.caFile)],
    ['peer', 'peerTls', peerTls],
    ['namesrv', 'tls', ca(namesrvCaFile)],
  ];
}

async function readText(auth: AuthSettings, key: keyof KeyTexts): Promise<string> {
  const path = auth[key];
  let bytes: Buffer;
  try {
    bytes = await readFile(path);
  } catch (error) {
    throw new FlotillaError('CONFIG_INVALID', `auth.${key}: cannot read ${path}`, { cause: error });
  }
  return decodeText(bytes, path);
}

function report(logger: GatewayLogger | undefined, paths: TlsPaths, problem: Error | undefined): void {
  if (problem === undefined)
    logger?.warn({ ...paths }, 'TLS files changed and are in use for new connections');
  else
    logger?.error(
      { ...paths, err: problem },
      'TLS files changed and cannot be used; the old ones stay in use',
    );
}
