import { issuerAdvice } from '../../client/admin/process-findings.ts';
import type { IssuerSettings } from '../../config/identity-keys.ts';
import { toError } from '../../errors/flotilla-error.ts';
import { loadSigningKeys } from '../../gateway/access/subjects/signing-keys.ts';
import { issuerFileProblems } from '../config/issuer-files.ts';
import type { Check } from './check.ts';

const check = 'issuer';

/** Checks an issuer's files, and then loads its signing keys as a broker on this machine would. */
export async function checkIssuer(settings: IssuerSettings, timeoutMs: number): Promise<readonly Check[]> {
  const faults = await issuerFileProblems(settings);
  if (faults.length > 0)
    return faults.map((found) => ({
      check,
      found,
      next: "correct the path or the file, and let the broker's user read it",
    }));
  try {
    const keys = await loadSigningKeys(settings, AbortSignal.timeout(timeoutMs));
    return [{ check, found: `signing keys of ${settings.issuer}: ${keys.length}` }];
  } catch (error) {
    const { message } = toError(error);
    return [
      {
        check,
        found: `cannot load the signing keys of ${settings.issuer}: ${message}`,
        next: issuerAdvice(message),
      },
    ];
  }
}
