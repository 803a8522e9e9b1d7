import { createHmac, generateKeyPairSync, randomUUID, type KeyObject } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { ExecutionContext } from 'ava';
import jwt from 'jsonwebtoken';

export const audience = 'flotilla';

export interface TestKey {
  readonly kid: string;
  readonly algorithm: 'ES256' | 'RS256';
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
}

export function testKey(algorithm: TestKey['algorithm'] = 'ES256', modulusLength = 2048): TestKey {
  const pair =
    algorithm === 'ES256'
      ? generateKeyPairSync('ec', { namedCurve: 'P-256' })
      : generateKeyPairSync('rsa', { modulusLength });
  return { kid: randomUUID(), algorithm, ...pair };
}

/** An issuer that only publishes keys. Unlike a real provider, it signs any claims, including invalid ones. */
export class TestIssuer {
  url = '';
  /** The key with which `sign` signs. */
  key: TestKey = testKey();
  published: readonly TestKey[] = [this.key];
  isDown = false;
  /** The `authorization` header of each request for the keys, or '' if it had none. */
  readonly fetches: string[] = [];

  static async start(
    t: Pick<ExecutionContext, 'teardown'>,
    tls?: { cert: string; key: string },
  ): Promise<TestIssuer> {
    const issuer = new TestIssuer();
    const server = tls === undefined ? createServer(issuer.#serve) : createTlsServer(tls, issuer.#serve);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const bound = server.address();
    issuer.url = `${tls === undefined ? 'http' : 'https'}://127.0.0.1:${typeof bound === 'object' ? bound?.port : 0}`;
    t.teardown(() => server.close().closeAllConnections());
    return issuer;
  }

  get keySet(): object {
    return {
      keys: this.published.map(({ kid, publicKey }) => ({ ...publicKey.export({ format: 'jwk' }), kid })),
    };
  }

  /** Returns a token that is valid for an hour. A claim that is undefined is omitted. */
  sign(claims: Readonly<Record<string, unknown>>, { kid, algorithm, privateKey } = this.key): string {
    const all = JSON.stringify({ iss: this.url, aud: audience, exp: Date.now() / 1000 + 3600, ...claims });
    return jwt.sign(all, privateKey, { algorithm, keyid: kid, allowInsecureKeySizes: true });
  }

  /** Returns a token with another algorithm, whose signature is an HMAC under the public key. */
  forge(claims: Readonly<Record<string, unknown>>, alg: string): string {
    const header = Buffer.from(JSON.stringify({ alg, kid: this.key.kid })).toString('base64url');
    const signed = `${header}.${this.sign(claims).split('.')[1]}`;
    const secret = this.key.publicKey.export({ type: 'spki', format: 'pem' });
    return `${signed}.${alg === 'none' ? '' : createHmac('sha256', secret).update(signed).digest('base64url')}`;
  }

  /** Publishes a new key beside the old ones, and signs with it. */
  rotate(): void {
    this.key = testKey();
    this.published = [...this.published, this.key];
  }

  readonly #serve: RequestListener = ({ url, headers }, response) => {
    if (url === '/keys') this.fetches.push(headers.authorization ?? '');
    response.statusCode = this.isDown ? 503 : 200;
    response.end(
      JSON.stringify(url === '/keys' ? this.keySet : { issuer: this.url, jwks_uri: `${this.url}/keys` }),
    );
  };
}
