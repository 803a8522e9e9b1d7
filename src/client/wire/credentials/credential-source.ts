import { performance } from 'node:perf_hooks';
import { clearTimeout, setTimeout } from 'node:timers';
import { FlotillaError, toError } from '../../../errors/flotilla-error.ts';
import { LinkedSignal, sleep } from '../../../net/aborts.ts';
import { bearerDialer, plainDialer, signingDialer, type Dialer } from '../../../net/dialer.ts';
import { expect } from '../../arguments/expect.ts';
import type { Hooks } from '../../arguments/options.ts';
import {
  credentials as credentialsRule,
  type AnyCredentials,
  type IdentityOptions,
} from './security-options.ts';
import { delayMs, TokenLifetime } from './token-lifetime.ts';

type Given = NonNullable<IdentityOptions['credentials']>;

/** The longest backoff after a failed renewal. */
const backoffMaxMs = 5000;
/** After this time, a call of the credentials function counts as failed, so that a hung request cannot stop all renewals. */
const loadTimeoutMs = 30_000;

/** One version of the credentials. */
interface Current {
  readonly text: string;
  readonly dialer: Dialer;
  readonly lifetime: TokenLifetime | undefined;
  readonly replaced: AbortController;
}

/** Holds a client's credentials. If a function provides a token, this class renews the token in the background. */
export class CredentialSource implements Disposable {
  readonly #given: Given;
  readonly #hooks: Hooks;
  readonly #closed = new AbortController();
  #current: Current;
  #loading: Promise<void> | undefined;
  #loadedMs = performance.now();
  #timer: NodeJS.Timeout | undefined;
  /** The number of consecutive renewals that have failed, or have returned the same token although it is about to expire. */
  #failures = 0;
  /** The number of consecutive tokens that were fetched because the cluster had refused the previous one. */
  #refusals = 0;
  #isAwaited = false;
  #acceptsTokens = true;
  #problem: string | undefined;

  /** @throws FlotillaError INVALID_ARGUMENT, or whatever the credentials function throws */
  static async open(given: Given, hooks: Hooks): Promise<CredentialSource> {
    return new CredentialSource(given, hooks, await read(given));
  }

  private constructor(given: Given, hooks: Hooks, first: Current) {
    this.#given = given;
    this.#hooks = hooks;
    this.#current = first;
    this.#schedule(first.lifetime?.firstDelayMs(this.#loadedMs, false));
  }

  /** Adds the current credentials to a call. */
  get dialer(): Dialer {
    return this.#current.dialer;
  }

  get isToken(): boolean {
    return this.#current.lifetime !== undefined;
  }

  get isRenewable(): boolean {
    return typeof this.#given === 'function' && !this.#closed.signal.aborted;
  }

  /** A signal that aborts when the current credentials are replaced. */
  get replaced(): AbortSignal {
    return this.#current.replaced.signal;
  }

  /** Why the latest attempt to renew the token has failed, or undefined if it has not. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Makes a renewal fail if it returns a token, because the client's connections would expose it. */
  refuseTokens(): void {
    this.#acceptsTokens = false;
  }

  /** Calls the credentials function, unless a call is in flight. @throws whatever that call throws */
  load(): Promise<void> {
    return (this.#loading ??= this.#load().finally(() => (this.#loading = undefined)));
  }

  /** Requests a new token as soon as the backoff allows, and waits up to `waitMs` for it. */
  async awaitToken(waitMs: number, signal: AbortSignal | undefined): Promise<void> {
    this.#isAwaited = true;
    if (this.#loading === undefined) this.#schedule(this.#loadedMs + this.#backoffMs - performance.now());
    using ended = new LinkedSignal(signal, this.replaced, this.#closed.signal);
    await sleep(waitMs, ended.signal);
  }

  [Symbol.dispose](): void {
    this.#closed.abort();
    clearTimeout(this.#timer);
  }

  get #backoffMs(): number {
    return Math.min(backoffMaxMs, delayMs.min * 2 ** Math.max(this.#failures, this.#refusals));
  }

  #schedule(inMs: number | undefined): void {
    clearTimeout(this.#timer);
    if (inMs === undefined || !this.isRenewable) return;
    // `#load` reports its own failure.
    this.#timer = setTimeout(() => void this.load().catch(() => undefined), Math.max(0, inMs)).unref();
  }

  async #load(): Promise<void> {
    clearTimeout(this.#timer);
    try {
      const next = await readInTime(this.#given);
      if (next.lifetime !== undefined && !this.#acceptsTokens)
        throw new FlotillaError(
          'INVALID_ARGUMENT',
          'credentials: changing from a secret key to a token needs tls or allowPlaintextTokens',
        );
      this.#loadedMs = performance.now();
      if (next.text === this.#current.text) this.#keep();
      else this.#replace(next);
    } catch (error) {
      this.#loadedMs = performance.now();
      if (this.isToken) this.#fail(`the credentials function failed: ${toError(error).message}`);
      throw error;
    }
  }

  #replace(next: Current): void {
    const { replaced } = this.#current;
    [this.#current, this.#failures, this.#problem] = [next, 0, undefined];
    [this.#refusals, this.#isAwaited] = [this.#isAwaited ? this.#refusals + 1 : 0, false];
    this.#schedule(next.lifetime?.firstDelayMs(this.#loadedMs, true));
    replaced.abort();
  }

  /** A function that caches its token, or reads it from a file, returns the same token for most of the lifetime. */
  #keep(): void {
    const { lifetime } = this.#current;
    if (lifetime?.isEnding(this.#loadedMs) === true)
      return this.#fail('the credentials function returned no newer token');
    [this.#failures, this.#problem] = [0, undefined];
    this.#schedule(lifetime?.nextDelayMs(this.#loadedMs));
  }

  #fail(reason: string): void {
    if (this.#closed.signal.aborted) return;
    this.#failures += 1;
    this.#problem = reason;
    this.#schedule(
      Math.min(this.#backoffMs, this.#current.lifetime?.nextDelayMs(this.#loadedMs) ?? Infinity),
    );
    this.#hooks.repeated?.({ call: 'credentials', code: 'UNAUTHORIZED', reason, attempt: this.#failures });
    if (this.#failures === 1)
      process.emitWarning(`cannot renew the token, and will keep trying: ${reason}`, {
        type: 'FlotillaWarning',
        code: 'UNAUTHORIZED',
      });
  }
}

function readInTime(given: Given): Promise<Current> {
  let timer: NodeJS.Timeout | undefined;
  return new Promise<Current>((resolve, reject) => {
    timer = setTimeout(
      () => reject(new Error(`it did not return within ${loadTimeoutMs} ms`)),
      loadTimeoutMs,
    ).unref();
    read(given).then(resolve, reject);
  }).finally(() => clearTimeout(timer));
}

async function read(given: Given): Promise<Current> {
  const credentials = typeof given === 'function' ? await given() : given;
  expect('credentials', credentials, credentialsRule);
  return { ...versionOf(credentials), replaced: new AbortController() };
}

function versionOf(credentials: AnyCredentials): Omit<Current, 'replaced'> {
  if ('accessKey' in credentials) {
    const { accessKey, secretKey } = credentials;
    const dialer = signingDialer(plainDialer, { accessKey, secretKey: Buffer.from(secretKey) });
    return { text: `${accessKey} ${secretKey}`, dialer, lifetime: undefined };
  }
  const token = credentials.token.trim();
  const lifetime = new TokenLifetime(token, Date.now(), performance.now());
  return { text: token, dialer: bearerDialer(plainDialer, () => token), lifetime };
}
