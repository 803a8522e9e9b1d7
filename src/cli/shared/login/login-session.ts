import { FlotillaError, toError } from '../../../errors/flotilla-error.ts';
import { note } from '../format.ts';
import type { TokenSource } from '../token-file.ts';
import type { LoginFile, StoredLogin } from './login-file.ts';

/** The time between two attempts to refresh a token that is still valid. */
const pauseMs = 5000;

/** Provides the token of a stored login, and refreshes it after half of its lifetime. */
export class LoginSession implements TokenSource {
  readonly #file: LoginFile;
  #login: StoredLogin;
  #refreshing: Promise<void> | undefined;
  #failedMs: number | undefined;

  constructor(file: LoginFile, login: StoredLogin) {
    this.#file = file;
    this.#login = login;
  }

  get token(): string {
    return this.#login.token;
  }

  /** @throws FlotillaError if the token has expired and cannot be refreshed */
  async refresh(): Promise<void> {
    if (!isDue(this.#login)) return;
    if (!isExpired(this.#login) && performance.now() - (this.#failedMs ?? -Infinity) < pauseMs) return;
    try {
      await (this.#refreshing ??= this.#refresh().finally(() => (this.#refreshing = undefined)));
      this.#failedMs = undefined;
    } catch (error) {
      if (isExpired(this.#login)) throw error;
      if (this.#failedMs === undefined) note(`warning: the token expires soon: ${toError(error).message}`);
      this.#failedMs = performance.now();
    }
  }

  async #refresh(): Promise<void> {
    if (!isDue(this.#reload())) return;
    if (this.#login.refreshToken === undefined) throw ended('the provider has issued no refresh token');
    const { Provider, tokenOf } = await import('./provider.ts');
    const provider = await Provider.discover(this.#login);
    await this.#file.locked(async () => {
      const login = this.#reload();
      // Another command may have refreshed the token, or replaced the login with one from another provider.
      if (!isDue(login) || !provider.serves(login) || login.refreshToken === undefined) return;
      const tokens = await provider.refresh(login.refreshToken);
      const next = tokenOf(tokens, login.kind);
      this.#login = { ...login, ...next, refreshToken: tokens.refresh_token ?? login.refreshToken };
      this.#file.write(this.#login);
      if (next === undefined) throw ended(`the provider has not renewed the ${login.kind}`);
    });
  }

  #reload(): StoredLogin {
    const stored = this.#file.read();
    if (stored?.cluster !== this.#login.cluster) throw ended('it was removed');
    return (this.#login = stored);
  }
}

/** A token from the future shows that the clock was changed, so the token's age is unknown. */
function isDue({ obtainedAtMs, expiresAtMs }: StoredLogin): boolean {
  return Date.now() >= (obtainedAtMs + expiresAtMs) / 2 || Date.now() < obtainedAtMs;
}

function isExpired({ expiresAtMs }: StoredLogin): boolean {
  return Date.now() >= expiresAtMs;
}

function ended(reason: string): FlotillaError {
  return new FlotillaError('UNAUTHORIZED', `cannot refresh the login, because ${reason}`, {
    next: 'run `flotilla login`',
  });
}
