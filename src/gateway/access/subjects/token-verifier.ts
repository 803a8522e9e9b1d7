import { createHash } from 'node:crypto';
import type { verify } from 'jsonwebtoken';
import type { IssuerSettings } from '../../../config/identity-keys.ts';
import { refused, type Refusal } from '../../../errors/outcome.ts';
import { decodeToken, isWrappedToken, lapseTexts } from '../../../model/identity/jwt.ts';
import {
  claimValues,
  subjectLimits,
  type Claims,
  type LoginProvider,
  type Subject,
} from '../../../model/identity/subjects.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { lapseOf, mapSubject, type Grant, type LoginRefusal } from './grant.ts';
import type { HeldKey, IssuerKeys } from './issuer.ts';
import { algorithms } from './signing-keys.ts';

const cachedTokensMax = 50_000;
const quotedCharsMax = 100;
/** The last time that a `Date` can represent. */
const timeMsMax = 8.64e15;

const unauthorized = (text: string): Refusal => refused('UNAUTHORIZED', text);
const oversized = unauthorized(
  `the token is larger than ${subjectLimits.tokenBytes} bytes; remove claims from it`,
);
const wrapped = unauthorized(
  'the token has extra characters; send it without quotes, line breaks, surrounding JSON or the prefix "Bearer"',
);
const notJwt = unauthorized('the token is not a JSON Web Token; have the provider issue JWT access tokens');

/** Verifies tokens synchronously, with the keys that the issuers have published. No refusal contains the token. */
export class TokenVerifier {
  readonly #clock: Clock;
  readonly #issuers: readonly IssuerKeys[];
  readonly #verify: typeof verify;
  /** The grants by the hash of their token, oldest first. */
  readonly #cache = new Map<string, Grant>();

  private constructor(clock: Clock, issuers: readonly IssuerKeys[], verifySignature: typeof verify) {
    this.#clock = clock;
    this.#issuers = issuers;
    this.#verify = verifySignature;
  }

  static async open(clock: Clock, issuers: readonly IssuerKeys[]): Promise<TokenVerifier> {
    return new TokenVerifier(clock, issuers, (await import('jsonwebtoken')).default.verify);
  }

  get loginProviders(): readonly LoginProvider[] {
    return this.#issuers.flatMap(({ settings }) => {
      const { issuer, cliClientId: clientId = settings.clientId, scope = '', loginParameters } = settings;
      const parameters = new URLSearchParams(loginParameters).toString();
      return clientId === undefined ? [] : { issuer, clientId, scope, parameters };
    });
  }

  verify(token: string): Grant | LoginRefusal {
    if (token.length > subjectLimits.tokenBytes) return oversized;
    const hash = createHash('sha256').update(token).digest('base64');
    const cached = this.#cache.get(hash);
    if (cached !== undefined && cached.key?.isWithdrawn === false) return cached;
    const grant = this.#check(token.trim());
    if (grant.kind === 'granted' && lapseOf(this.#clock, grant) === undefined) this.#remember(hash, grant);
    return grant;
  }

  #remember(hash: string, grant: Grant): void {
    for (const [oldHash, old] of this.#cache) {
      if (this.#cache.size < cachedTokensMax && lapseOf(this.#clock, old) === undefined) break;
      this.#cache.delete(oldHash);
    }
    this.#cache.set(hash, grant);
  }

  #check(token: string): Grant | LoginRefusal {
    if (isWrappedToken(token)) return wrapped;
    const decoded = decodeToken(token);
    if (decoded === undefined) return notJwt;
    const { header, claims } = decoded;
    const issuer = this.#issuers.find(({ settings }) => settings.issuer === claims['iss']);
    if (issuer === undefined) return this.#unknownIssuer(claims['iss']);
    if (!algorithms.some((known) => known === header['alg']))
      return unauthorized(`the token's algorithm ${quote(header['alg'])} is not accepted; use RSA or ECDSA`);
    if (header['crit'] !== undefined)
      return unauthorized('the token requires an extension that Flotilla lacks');
    const { kid } = header;
    const keyId = typeof kid === 'string' ? kid.slice(0, subjectLimits.nameBytes) : undefined;
    const keys = issuer.find(keyId);
    if (keys === undefined) {
      const text = `this server has not loaded the token's signing key from ${issuer.settings.issuer} yet; retry later`;
      return { ...refused('UNREACHABLE', text), keysFetched: issuer.fetched };
    }
    const key = keys.find((candidate) => this.#isSignedBy(candidate, token));
    if (key !== undefined) return grantOf(this.#clock, issuer, claims, key);
    if (keys.length === 0) return unauthorized(`the issuer ${lapseTexts.unpublishedKey} ${quote(keyId)}`);
    // The issuer may have replaced the key and kept its id.
    issuer.refresh();
    const mismatch = unauthorized("the token's signature or algorithm does not match the issuer's key");
    return { ...mismatch, keysFetched: issuer.fetched };
  }

  #unknownIssuer(name: unknown): Refusal {
    const isSimilar = this.#issuers.some(
      ({ settings: { issuer } }) => name === `${issuer}/` || name === issuer.replace(/\/$/, ''),
    );
    const hint = isSimilar ? '; correct the entry that differs only by a trailing slash' : '';
    return unauthorized(`the token's issuer ${quote(name)} is not in auth.oidc${hint}`);
  }

  #isSignedBy({ publicKey, algorithms: fitting }: HeldKey, token: string): boolean {
    try {
      this.#verify(token, publicKey, {
        algorithms: [...fitting],
        ignoreExpiration: true,
        ignoreNotBefore: true,
      });
      return true;
    } catch {
      return false;
    }
  }
}

/** Checks the claims of a token whose signature is valid. The caller checks the expiry time, as it must for a cached grant. */
function grantOf(clock: Clock, { settings }: IssuerKeys, claims: Claims, key: HeldKey): Grant | LoginRefusal {
  const { issuer, subjectClaim, clockSkew, users } = settings;
  // A service's token often lacks the claim that names a person.
  const [name = ''] = [...claimValues(claims, subjectClaim), ...claimValues(claims, 'sub')];
  const { exp, nbf = 0 } = claims;
  const refuse = (text: string): LoginRefusal => ({ ...unauthorized(text), subject: name });
  const problem = audienceProblem(settings, claims);
  if (problem !== undefined) return refuse(problem);
  if (typeof exp !== 'number') return refuse('the token has no expiry time');
  if (typeof nbf !== 'number' || 1000 * nbf > clock.wallMs() + clockSkew)
    return refuse("the token is not valid yet; compare this server's clock with the provider's");
  const expiresAtMs = Math.min(Math.max(0, Math.floor(1000 * exp)), timeMsMax);
  const subject: Subject = { name, method: 'token', issuer, expiresAtMs };
  const user = mapSubject(subject, claims, { users, key: "the issuer's users in auth.oidc" });
  return typeof user === 'string'
    ? { kind: 'granted', subject, user, untilMs: expiresAtMs + clockSkew, key }
    : user;
}

/** Returns why a token is not intended for this cluster, or undefined if it is. */
function audienceProblem(
  { audience, clientsWithoutAudience = [] }: IssuerSettings,
  claims: Claims,
): string | undefined {
  const { aud, client_id: clientId } = claims;
  if (aud === undefined && typeof clientId === 'string')
    return clientsWithoutAudience.includes(clientId)
      ? undefined
      : `the token has no audience; have the provider add ${audience.join(' or ')}, or list the client ${quote(clientId)} in the issuer's clientsWithoutAudience`;
  return claimValues(claims, 'aud').some((one) => audience.includes(one))
    ? undefined
    : `the token's audience is ${quote(aud)}, but must include ${audience.join(' or ')}`;
}

/** Formats a value that the client controls. A deeply nested one would overflow the stack of `JSON.stringify`. */
function quote(value: unknown): string {
  const texts = [value].flat().filter((one) => typeof one === 'string');
  return texts.length === 0 ? '(none)' : JSON.stringify(texts).slice(1, -1).slice(0, quotedCharsMax);
}
