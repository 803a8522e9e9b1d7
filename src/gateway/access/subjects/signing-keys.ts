import { createPublicKey, type KeyObject } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { Algorithm } from 'jsonwebtoken';
import { z } from 'zod';
import type { IssuerSettings } from '../../../config/identity-keys.ts';
import { decodeText } from '../../../config/text-file.ts';
import { toError } from '../../../errors/flotilla-error.ts';
import { ProxyError } from '../../../net/outbound-proxy.ts';
import { providerFetch } from '../../../net/provider-fetch.ts';

export interface SigningKey {
  readonly id: string | undefined;
  readonly publicKey: KeyObject;
  readonly algorithms: readonly Algorithm[];
}

const rsaAlgorithms = ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'] as const;
const curveAlgorithms = { 'P-256': 'ES256', 'P-384': 'ES384', 'P-521': 'ES512' } as const;
export const algorithms: readonly Algorithm[] = [...rsaAlgorithms, ...Object.values(curveAlgorithms)];
const rsaBitsMin = 2048;

const common = { kid: z.string().optional(), alg: z.string().optional(), use: z.literal('sig').optional() };
const jwk = z.union([
  z.object({ ...common, kty: z.literal('RSA'), n: z.string(), e: z.string() }),
  z.object({
    ...common,
    kty: z.literal('EC'),
    crv: z.enum(['P-256', 'P-384', 'P-521']),
    x: z.string(),
    y: z.string(),
  }),
]);
const keySet = z.object({ keys: z.array(z.unknown()) });
const discovery = z.object({ issuer: z.string(), jwks_uri: z.string() });

/**
 * Loads an issuer's signing keys from its file, its key URL or its discovery document. It skips keys of other types and purposes.
 * @throws Error if that yields no key
 */
export async function loadSigningKeys(
  settings: IssuerSettings,
  signal: AbortSignal,
): Promise<readonly SigningKey[]> {
  const { jwksFile, jwksUri } = settings;
  const source = jwksFile ?? jwksUri ?? (await discoverKeyUrl(settings, signal));
  const text =
    jwksFile === undefined ? await get(source, settings, signal) : decodeText(await readFile(source), source);
  const keys = parseJson(keySet, text, `${source} is not a JSON Web Key Set`).keys.flatMap(signingKeyOf);
  if (keys.length === 0)
    throw new Error(`${source} has no ECDSA key and no RSA key of ${rsaBitsMin} bits or more`);
  return keys;
}

async function discoverKeyUrl(settings: IssuerSettings, signal: AbortSignal): Promise<string> {
  const url = `${settings.issuer.replace(/\/$/, '')}/.well-known/openid-configuration`;
  const found = parseJson(discovery, await get(url, settings, signal), `${url} is not a discovery document`);
  if (found.issuer === settings.issuer) return found.jwks_uri;
  throw new Error(`the provider calls itself ${found.issuer}; use exactly that issuer in auth.oidc`);
}

async function get(url: string, { caFile, tokenFile }: IssuerSettings, signal: AbortSignal): Promise<string> {
  const headers = tokenFile === undefined ? {} : { authorization: `Bearer ${await readToken(tokenFile)}` };
  const response = await providerFetch(caFile)(url, { headers, signal }).catch((error: unknown) => {
    const isTimeout = signal.aborted && !(error instanceof ProxyError);
    throw new Error(`cannot get ${url}: ${isTimeout ? 'the request timed out' : causeOf(error)}`);
  });
  if (response.status === 403)
    throw new Error(
      `${url} responded with HTTP 403; check whether a firewall blocks the request, or the provider requires a valid tokenFile`,
    );
  if (response.status !== 200) throw new Error(`${url} responded with HTTP ${response.status}`);
  return response.text();
}

/** The error omits the path, because an operator may have put the token in its place. */
function readToken(path: string): Promise<string> {
  return readFile(path, 'utf8').then(
    (text) => text.trim(),
    () => Promise.reject(new Error('cannot read its tokenFile')),
  );
}

/** A failure to connect to a host with several addresses has a code, but no message. */
function causeOf(thrown: unknown): string {
  const error = toError(thrown);
  const code = 'code' in error ? String(error.code) : '';
  return (error.message || code) + (/CERT|UNABLE_TO_VERIFY/.test(code) ? '; check its caFile' : '');
}

function parseJson<T>(schema: z.ZodType<T>, text: string, fault: string): T {
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    throw new Error(fault);
  }
}

function signingKeyOf(entry: unknown): readonly SigningKey[] {
  const { data } = jwk.safeParse(entry);
  if (data === undefined) return [];
  let publicKey: KeyObject;
  try {
    publicKey = createPublicKey({ key: data, format: 'jwk' });
  } catch {
    return [];
  }
  if ((publicKey.asymmetricKeyDetails?.modulusLength ?? rsaBitsMin) < rsaBitsMin) return [];
  const fitting: readonly Algorithm[] = data.kty === 'RSA' ? rsaAlgorithms : [curveAlgorithms[data.crv]];
  return [{ id: data.kid, publicKey, algorithms: fitting.filter((one) => one === (data.alg ?? one)) }];
}
