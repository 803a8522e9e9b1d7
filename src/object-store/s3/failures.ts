import { FlotillaError, toError } from '../../errors/flotilla-error.ts';

const detailCharsMax = 200;

/** The responses that only a change of the configuration or of the bucket's policy can cure, with their likely cause. */
const misconfigurations: readonly (readonly [RegExp, string])[] = [
  [/^40[04] (NoSuchBucket|InvalidBucketName)$/, 'the bucket does not exist'],
  [
    /^30[17] |^400 (AuthorizationHeaderMalformed|IllegalLocationConstraintException|InvalidRegion)$/,
    'the region or the endpoint is wrong',
  ],
  [
    /^40[13] (?!RequestTimeTooSkewed|InvalidObjectState|.*Quota)|^400 (InvalidToken|ExpiredToken|InvalidAccessKeyId)$/,
    'the credentials are wrong or lack a permission',
  ],
  [/^40[45] /, 'the endpoint or the bucket is wrong'],
];

const untrustedCertificate = /CERT|UNABLE_TO_VERIFY/;

/** Returns the HTTP status of the response that caused an error of the SDK, if there was a response. */
export function statusOf(error: unknown): number | undefined {
  const metadata = error instanceof Error && '$metadata' in error ? error.$metadata : undefined;
  const hasStatus = typeof metadata === 'object' && metadata !== null && 'httpStatusCode' in metadata;
  return hasStatus && typeof metadata.httpStatusCode === 'number' ? metadata.httpStatusCode : undefined;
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
    return untrustedCertificate.test(code)
      ? new FlotillaError(
          'CONFIG_INVALID',
          `the endpoint's certificate is not trusted (${detail}); check the CA file`,
        )
      : new FlotillaError('STORAGE_FAILED', `the request failed (${detail})`);
  }
  // Without an S3 error document, the SDK reports only how its parser failed.
  const detail = clear('Code' in error ? `HTTP ${status} ${error.name}: ${error.message}` : `HTTP ${status}`);
  const [, cause] = misconfigurations.find(([pattern]) => pattern.test(`${status} ${error.name}`)) ?? [];
  return cause === undefined
    ? new FlotillaError('STORAGE_FAILED', `the store returned ${detail}`)
    : new FlotillaError('CONFIG_INVALID', `${cause} (${detail})`);
}
