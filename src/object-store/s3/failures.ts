import { FlotillaError, toError } from '../../errors/flotilla-error.ts';
import { field } from '../../net/joined-messages.ts';
import { proxyAdvice, ProxyError } from '../../net/outbound-proxy.ts';
import { DiagnosedError } from '../diagnosed-error.ts';

const detailCharsMax = 200;
const wrongRegion =
  /^30[17] |^400 (AuthorizationHeaderMalformed|IllegalLocationConstraintException|InvalidRegion(Name)?)$/;

/** The responses that only a change of the configuration or of the bucket's policy can cure, with their likely cause. */
const misconfigurations: readonly (readonly [RegExp, string])[] = [
  [/^40[04] (NoSuchBucket|InvalidBucketName)$/, 'the bucket does not exist'],
  [wrongRegion, 'the region or the endpoint is wrong'],
  [
    /^40[13] (?!RequestTimeTooSkewed|.*Quota)|^400 (InvalidToken|ExpiredToken|InvalidAccessKeyId)$/,
    'the credentials are wrong or lack a permission',
  ],
  [/^40[45] /, 'the endpoint or the bucket is wrong'],
];

const untrustedCertificate = /CERT|UNABLE_TO_VERIFY/;

/** Returns the HTTP status of the response that caused an error of the SDK, if there was a response. */
export function statusOf(error: unknown): number | undefined {
  const status = fieldOf(error, '$metadata', 'httpStatusCode');
  return typeof status === 'number' ? status : undefined;
}

function fieldOf(root: unknown, ...path: readonly string[]): unknown {
  return path.reduce<unknown>((owner, name) => field(owner, name), root);
}

/** Returns whether the store denied access without a more specific reason, as some stores do for a missing key. */
export function isDenied(error: unknown): boolean {
  const code = fieldOf(error, 'Code') ?? 'AccessDenied';
  return statusOf(error) === 403 && code === 'AccessDenied' && kmsPermissionOf(error) === undefined;
}

/** Returns whether the store rejected the request's region, and named either `region` or no region instead. */
export function mayNeedRegion(error: unknown, region: string): boolean {
  return isWrongRegion(error) && statusOf(error) !== 307 && (bucketRegionOf(error) ?? region) === region;
}

function isWrongRegion(error: unknown): boolean {
  return wrongRegion.test(`${statusOf(error)} ${toError(error).name}`);
}

function bucketRegionOf(error: unknown): string | undefined {
  const region = fieldOf(error, '$response', 'headers', 'x-amz-bucket-region') ?? fieldOf(error, 'Region');
  return typeof region === 'string' && /^[\w-]{1,32}$/.test(region) ? region : undefined;
}

function kmsPermissionOf(error: unknown): string | undefined {
  return /\bkms:[A-Z][A-Za-z]{1,40}\b/.exec(toError(error).message)?.[0];
}

/** Recognizes the responses that have one specific remedy. */
function diagnose(error: Error, detail: string, clear: (text: string) => string): DiagnosedError | undefined {
  const region = bucketRegionOf(error);
  if (region !== undefined && isWrongRegion(error))
    return new DiagnosedError('CONFIG_INVALID', `the bucket is in the region ${clear(region)} (${detail})`, {
      next: `set archive.region or --region to ${clear(region)}; if you set an endpoint, it must serve that region`,
    });
  const permission = kmsPermissionOf(error);
  if (permission !== undefined && statusOf(error) === 403)
    return new DiagnosedError(
      'CONFIG_INVALID',
      `the credentials lack the permission ${clear(permission)} (${detail})`,
      {
        next: "grant kms:GenerateDataKey and kms:Decrypt on the bucket's KMS key",
      },
    );
  if (error.name.startsWith('KMS.'))
    return new DiagnosedError('STORAGE_FAILED', `the store cannot use its KMS key (${detail})`, {
      next: "check that the bucket's KMS key exists, is enabled and is within its request quota",
    });
  if (error.name === 'InvalidObjectState')
    return new DiagnosedError('STORAGE_FAILED', `the object is in cold storage (${detail})`, {
      next: 'restore the object to an online storage class, and exclude the archive from the lifecycle or tiering rule that moved it',
    });
  return undefined;
}

/** Converts an error of the SDK. A server may quote the request, so the message is cleared of `secrets` and signatures. */
export function explain(thrown: unknown, secrets: readonly (string | undefined)[]): FlotillaError {
  if (FlotillaError.is(thrown)) return thrown;
  const error = toError(thrown);
  const clear = (text: string): string =>
    secrets
      .filter((secret): secret is string => secret !== undefined && secret !== '')
      .toSorted((a, b) => b.length - a.length)
      .reduce((rest, secret) => rest.replaceAll(secret, '(hidden)'), text)
      .replaceAll(/\b[0-9a-f]{64}\b/g, '(hidden)')
      .replace(/[\r\n][^]*/, '')
      .slice(0, detailCharsMax);
  const status = statusOf(error);
  if (status === undefined) {
    const code = 'code' in error ? String(error.code) : error.name;
    const detail = clear(error.message === '' ? code : error.message);
    if (error instanceof ProxyError)
      return new DiagnosedError('STORAGE_FAILED', detail, { next: proxyAdvice });
    return untrustedCertificate.test(code)
      ? new DiagnosedError('CONFIG_INVALID', `the endpoint's certificate is not trusted (${detail})`, {
          next: 'check that the certificate is valid for the endpoint, and set archive.caFile or --archive-ca to its CA',
        })
      : new FlotillaError('STORAGE_FAILED', `the request failed (${detail})`);
  }
  // Without an S3 error document, the SDK reports only how its parser failed.
  const detail = clear('Code' in error ? `HTTP ${status} ${error.name}: ${error.message}` : `HTTP ${status}`);
  const diagnosed = diagnose(error, detail, clear);
  if (diagnosed !== undefined) return diagnosed;
  const [, cause] = misconfigurations.find(([pattern]) => pattern.test(`${status} ${error.name}`)) ?? [];
  return cause === undefined
    ? new FlotillaError('STORAGE_FAILED', `the store returned ${detail}`)
    : new FlotillaError('CONFIG_INVALID', `${cause} (${detail})`);
}
