import { readFile } from 'node:fs/promises';
import type { IssuerSettings } from '../../config/identity-keys.ts';
import { toError } from '../../errors/flotilla-error.ts';
import { loadSigningKeys } from '../../gateway/access/subjects/signing-keys.ts';
import { parseCertificates } from '../../net/pem.ts';
import { parseFile } from '../../net/tls-material.ts';

/** Returns one message for each of an issuer's files that cannot be used. It does not contact the issuer. */
export async function issuerFileProblems(settings: IssuerSettings): Promise<readonly string[]> {
  const checks: readonly (readonly [
    'caFile' | 'jwksFile' | 'tokenFile' | 'clientSecretFile',
    (path: string) => Promise<unknown>,
  ])[] = [
    ['caFile', async (path) => parseFile(path, await readFile(path), parseCertificates)],
    ['jwksFile', () => loadSigningKeys(settings, new AbortController().signal)],
    ['tokenFile', checkSecretFile],
    ['clientSecretFile', checkSecretFile],
  ];
  const faults: string[] = [];
  for (const [field, check] of checks) {
    const path = settings[field];
    try {
      if (path !== undefined) await check(path);
    } catch (error) {
      faults.push(`auth.oidc: cannot use the ${field} of ${settings.issuer}: ${toError(error).message}`);
    }
  }
  return faults;
}

/** The errors omit the path, because an operator may have put the secret in its place. */
async function checkSecretFile(path: string): Promise<void> {
  const text = await readFile(path, 'utf8').catch((thrown: unknown) => {
    const error = toError(thrown);
    throw new Error(
      `it is not the path of a readable file${'code' in error ? ` (${String(error.code)})` : ''}`,
    );
  });
  if (text.trim() === '') throw new Error('the file is empty');
}
