import { readFile } from 'node:fs/promises';
import * as oidc from 'openid-client';
import type { IssuerSettings } from '../../../config/identity-keys.ts';
import { toError } from '../../../errors/flotilla-error.ts';
import { done, refused, type Refusal } from '../../../errors/outcome.ts';
import { providerFetch, providerUrlProblem } from '../../../net/provider-fetch.ts';
import type { Admission } from '../../authenticators.ts';

const timeoutSeconds = 5;
const defaultScope = 'profile email';
const quotedCharsMax = 200;

export interface Tokens {
  readonly accessToken: string;
  readonly idToken: string | undefined;
  readonly refreshToken: string | undefined;
}

/** The values of one login that the provider's response must match. */
export interface LoginChecks {
  readonly redirectUri: string;
  readonly verifier: string;
  readonly nonce: string;
}

export function newChecks(redirectUri: string): LoginChecks {
  return { redirectUri, verifier: oidc.randomPKCECodeVerifier(), nonce: oidc.randomNonce() };
}

/**
 * Calls one OpenID Connect provider as the dashboard's client. A refusal is UNAUTHORIZED if the provider has refused the request,
 * and UNREACHABLE if a retry may succeed.
 */
export class Provider {
  readonly settings: IssuerSettings;
  readonly #clientId: string;
  readonly #fetch: oidc.CustomFetch;
  #metadata: oidc.ServerMetadata | undefined;
  #discovering: Promise<oidc.ServerMetadata> | undefined;

  /** @param closed aborts all calls */
  constructor(settings: IssuerSettings, clientId: string, closed: AbortSignal) {
    this.settings = settings;
    this.#clientId = clientId;
    this.#fetch = async (url, request) => {
      const call = new AbortController();
      const abort = (): void => call.abort();
      const timer = setTimeout(() => call.abort(new Error('the request timed out')), 1000 * timeoutSeconds);
      closed.addEventListener('abort', abort);
      try {
        return await providerFetch(settings.caFile)(url, { ...request, signal: call.signal });
      } finally {
        clearTimeout(timer);
        closed.removeEventListener('abort', abort);
      }
    };
  }

  /** Returns the URL of the provider's login page. It asks the provider first, so that the browser is not sent to one that is down. */
  authorizationUrl({ redirectUri, verifier, nonce }: LoginChecks, state: string): Promise<Admission<string>> {
    const { scope = defaultScope, loginParameters } = this.settings;
    return this.#call([], async () => {
      const { href } = oidc.buildAuthorizationUrl(await this.#configuration(await this.#discover()), {
        ...loginParameters,
        scope: [...new Set(['openid', ...scope.trim().split(/\s+/)])].join(' '),
        redirect_uri: redirectUri,
        code_challenge: await oidc.calculatePKCECodeChallenge(verifier),
        code_challenge_method: 'S256',
        state,
        nonce,
      });
      const fault = providerUrlProblem(href);
      if (fault !== undefined) throw new Error(fault);
      return href;
    });
  }

  /** Checks the query with which the provider has redirected the browser, and exchanges its code for tokens. */
  redeem(
    query: URLSearchParams,
    { redirectUri, verifier, nonce }: LoginChecks,
    state: string,
  ): Promise<Admission<Tokens>> {
    const url = new URL(`${redirectUri}?${query.toString()}`);
    const checks = { pkceCodeVerifier: verifier, expectedNonce: nonce, expectedState: state };
    return this.#grant(query.get('code') ?? '', (configuration, parameters) =>
      oidc.authorizationCodeGrant(configuration, url, checks, parameters),
    );
  }

  refresh(refreshToken: string): Promise<Admission<Tokens>> {
    return this.#grant(refreshToken, (configuration, parameters) =>
      oidc.refreshTokenGrant(configuration, refreshToken, parameters),
    );
  }

  #grant(
    secret: string,
    request: (
      configuration: oidc.Configuration,
      parameters: Record<string, string>,
    ) => Promise<oidc.TokenEndpointResponse>,
  ): Promise<Admission<Tokens>> {
    const resource = this.settings.loginParameters?.['resource'];
    return this.#call([secret], async () => {
      const configuration = await this.#configuration(this.#metadata ?? (await this.#discover()));
      const response = await request(configuration, resource === undefined ? {} : { resource });
      return {
        accessToken: response.access_token,
        idToken: response.id_token,
        refreshToken: response.refresh_token,
      };
    });
  }

  /** @param secrets are removed from the refusal, because some providers quote them in an error */
  async #call<T>(secrets: readonly string[], call: () => Promise<T>): Promise<Admission<T>> {
    try {
      return done(await call());
    } catch (error) {
      const quote = (text: string): string =>
        secrets
          .reduce((rest, secret) => (secret === '' ? rest : rest.replaceAll(secret, '(hidden)')), text)
          .replaceAll(/\p{Cc}+/gu, ' ')
          .slice(0, quotedCharsMax);
      return (
        refusalOf(error, quote) ??
        refused('UNREACHABLE', `cannot use the provider ${this.settings.issuer}: ${quote(causeOf(error))}`)
      );
    }
  }

  /** Concurrent logins share one request. */
  #discover(): Promise<oidc.ServerMetadata> {
    const options = { [oidc.customFetch]: this.#fetch, execute: [allowLoopbackHttp] };
    return (this.#discovering ??= oidc
      .discovery(new URL(this.settings.issuer), this.#clientId, undefined, undefined, options)
      .then((configuration) => (this.#metadata = configuration.serverMetadata()))
      .finally(() => (this.#discovering = undefined)));
  }

  /** Reads the client secret for each call, so that its file can be replaced at any time. */
  async #configuration(metadata: oidc.ServerMetadata): Promise<oidc.Configuration> {
    const { clientSecretFile, clockSkew } = this.settings;
    const takesPost = metadata.token_endpoint_auth_methods_supported?.includes('client_secret_post') === true;
    const withSecret = takesPost ? oidc.ClientSecretPost : oidc.ClientSecretBasic;
    const authentication =
      clientSecretFile === undefined ? oidc.None() : withSecret(await readSecret(clientSecretFile));
    const client = { [oidc.clockTolerance]: clockSkew / 1000 };
    const configuration = new oidc.Configuration(metadata, this.#clientId, client, authentication);
    configuration[oidc.customFetch] = this.#fetch;
    allowLoopbackHttp(configuration);
    return configuration;
  }
}

// oxlint-disable-next-line typescript/no-deprecated -- `providerFetch` allows http only on loopback
const allowLoopbackHttp: (configuration: oidc.Configuration) => void = oidc.allowInsecureRequests;

/** The error omits the path, because an operator may have put the secret in its place. */
async function readSecret(path: string): Promise<string> {
  const secret = (await readFile(path, 'utf8').catch(() => '')).trim();
  if (secret === '') throw new Error('its clientSecretFile is empty or cannot be read');
  return secret;
}

const wrongClient = refused(
  'UNAUTHORIZED',
  "the provider does not accept the dashboard's client; check clientId and clientSecretFile in auth.oidc",
);

/** Returns undefined unless the provider has refused the request. */
function refusalOf(error: unknown, quote: (text: string) => string): Refusal | undefined {
  if (error instanceof oidc.WWWAuthenticateChallengeError) return wrongClient;
  const isResponse = error instanceof oidc.ResponseBodyError;
  if (!isResponse && !(error instanceof oidc.AuthorizationResponseError)) return undefined;
  if (isResponse && (error.status === 401 || error.error === 'invalid_client')) return wrongClient;
  // The library does not check the description's type.
  const why = quote(
    [error.error, error.error_description].filter((part) => typeof part === 'string').join(': '),
  );
  const isTransient =
    (isResponse && error.status === 429) || ['temporarily_unavailable', 'server_error'].includes(error.error);
  if (isTransient) return refused('UNREACHABLE', `the provider is unavailable (${why}); retry later`);
  const what =
    error.error === 'access_denied' ? 'access was denied at the provider' : 'the provider refused the login';
  return refused('UNAUTHORIZED', `${what} (${why})`);
}

/** openid-client wraps the specific error in general ones. A failure to connect to several addresses has a code, but no message. */
function causeOf(thrown: unknown): string {
  const error = toError(thrown);
  if (error.cause instanceof Response) return `it responded with HTTP ${error.cause.status}`;
  if (error.cause instanceof Error && !(error.cause instanceof SyntaxError)) return causeOf(error.cause);
  const code = 'code' in error ? String(error.code) : '';
  return (error.message || code) + (/CERT|UNABLE_TO_VERIFY/.test(code) ? '; check its caFile' : '');
}
