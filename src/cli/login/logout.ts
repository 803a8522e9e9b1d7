import { toError } from '../../errors/flotilla-error.ts';
import { clusterAddresses, contextNameOf } from '../shared/cluster-client.ts';
import { note } from '../shared/format.ts';
import { LoginFile, type StoredLogin } from '../shared/login/login-file.ts';
import type { ClusterOptions } from '../shared/options.ts';

export async function logout(options: Pick<ClusterOptions, 'namesrv' | 'context'>): Promise<void> {
  const [addresses, context] = [clusterAddresses(options), contextNameOf(options)];
  const name = context === undefined ? addresses.join(',') : `context "${context}"`;
  const file = new LoginFile({ addresses, context });
  if (!file.exists) return note(`no login is stored for ${name}`);
  const login = await file.locked(() => take(file));
  await revoke(login).catch(warnOfToken);
  note(`logged out of ${name}`);
}

/** Deletes the file even if it is damaged. */
function take(file: LoginFile): StoredLogin | undefined {
  try {
    return file.read();
  } catch (error) {
    warnOfToken(error);
    return undefined;
  } finally {
    file.remove();
  }
}

async function revoke(login: StoredLogin | undefined): Promise<void> {
  if (login?.refreshToken === undefined) return;
  const { Provider } = await import('../shared/login/provider.ts');
  await (await Provider.discover(login)).revoke(login.refreshToken);
}

function warnOfToken(error: unknown): void {
  note(`warning: the refresh token stays valid at the provider until it expires: ${toError(error).message}`);
}
