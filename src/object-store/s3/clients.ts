import { readFileSync } from 'node:fs';
import type { Agent } from 'node:http';
import { S3Client } from '@aws-sdk/client-s3';
import { decodeText } from '../../config/text-file.ts';
import { FlotillaError, toError } from '../../errors/flotilla-error.ts';
import { outboundAgent } from '../../net/outbound-agent.ts';
import { trustAnchors } from '../../net/trust-anchors.ts';
import type { StoreAccess } from '../../runtime/object-store.ts';
import { connectionsMax } from './messages.ts';

/** Provides the SDK's client, and replaces it when the credentials file or the region changes. All clients share the same connections. */
export class Clients {
  readonly #access: StoreAccess;
  #agents: { httpAgent: Agent; httpsAgent: Agent } | undefined;
  #current:
    { readonly keys: string | undefined; readonly region: string; readonly client: S3Client } | undefined;

  constructor(access: StoreAccess) {
    this.#access = access;
  }

  /** @throws FlotillaError CONFIG_INVALID if the credentials file or the CA file is unusable */
  current(region: string): S3Client {
    const { credentialsFile } = this.#access;
    const keys = credentialsFile === undefined ? undefined : readText(credentialsFile, 'credentials file');
    if (this.#current?.region !== region || this.#current.keys !== keys)
      this.#current = { keys, region, client: this.#create(keys, region) };
    return this.#current.client;
  }

  #create(keys: string | undefined, region: string): S3Client {
    const { endpoint, pathStyle, caFile } = this.#access;
    const options = { keepAlive: true, maxSockets: connectionsMax };
    this.#agents ??= {
      httpAgent: outboundAgent('http:', options),
      httpsAgent: outboundAgent('https:', {
        ...options,
        ...trustAnchors(caFile === undefined ? undefined : readCa(caFile)),
      }),
    };
    return new S3Client({
      ...(endpoint !== undefined && { endpoint }),
      ...(keys !== undefined && { credentials: parseKeys(keys) }),
      region,
      forcePathStyle: pathStyle ?? endpoint !== undefined,
      // The default checksums break other vendors' stores (aws-sdk-js-v3#6810). Uploads send Content-MD5 instead.
      requestChecksumCalculation: 'WHEN_REQUIRED',
      responseChecksumValidation: 'WHEN_REQUIRED',
      expectContinueHeader: false,
      requestHandler: this.#agents,
    });
  }
}

/** The error omits the path, because an operator may have put the credentials in its place. */
function readText(path: string, what: string): string {
  const origin = `the archive's ${what}`;
  let bytes: Buffer;
  try {
    bytes = readFileSync(path);
  } catch (thrown) {
    const error = toError(thrown);
    throw new FlotillaError(
      'CONFIG_INVALID',
      `${origin} is unreadable (${'code' in error ? String(error.code) : error.name})`,
    );
  }
  return decodeText(bytes, origin).trim();
}

function readCa(path: string): string {
  const text = readText(path, 'CA file');
  if (text.includes('-----BEGIN CERTIFICATE-----')) return text;
  throw new FlotillaError('CONFIG_INVALID', `the archive's CA file ${path} contains no PEM certificate`);
}

function parseKeys(text: string): { accessKeyId: string; secretAccessKey: string } {
  const [, accessKeyId, secretAccessKey] = /^([^:\s]+):(.+)$/.exec(text) ?? [];
  if (accessKeyId !== undefined && secretAccessKey !== undefined) return { accessKeyId, secretAccessKey };
  throw new FlotillaError(
    'CONFIG_INVALID',
    "the archive's credentials file must contain ACCESS_KEY:SECRET_KEY",
  );
}
