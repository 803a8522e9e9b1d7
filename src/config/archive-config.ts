import { z } from 'zod';
import { flag, key, type Key } from './key.ts';
import { bytesOrUnlimited, duration, formatByteLimit } from './quantity.ts';
import { keyFileContents } from './security-keys.ts';
import { formatDuration } from '../model/unit-syntax.ts';

/** The settings of continuous backup (docs/operations/backup.md). */
export interface ArchiveSettings {
  /** Undefined if the broker uploads nothing. It may still read messages that were archived earlier. */
  readonly url: string | undefined;
  readonly intervalMs: number;
  readonly restoreWindowMs: number;
  readonly maxLocalBytes: number;
  readonly access: {
    readonly endpoint: string | undefined;
    readonly region: string | undefined;
    readonly pathStyle: boolean | undefined;
    readonly caFile: string | undefined;
    readonly credentialsFile: string | undefined;
  };
}

/** A prefix has only the characters that all S3-compatible services accept unescaped, which also rules out `ACCESS_KEY:SECRET_KEY`. */
const s3Url = /^s3:\/\/\w[\w.-]*(?:\/[\w.=-]+)*$/;
const fileUrl = /^file:\/\/(?:\/[^/?#\p{Cc}]+)+$/u;

/** Returns the usual spelling of an archive's URL, or undefined if the text is not such a URL. */
export function parseArchiveUrl(text: string): string | undefined {
  const url = text.replace(/\/+$/, '');
  return (s3Url.test(url) || fileUrl.test(url)) && !/\/\.\.?(?:\/|$)/.test(url) ? url : undefined;
}

const credentialsAdvice = 'credentials belong in the file that archive.credentialsFile names';

const url: z.ZodType<string> = z.string().transform((text, context) => {
  const parsed = parseArchiveUrl(text);
  if (parsed !== undefined) return parsed;
  const expected = 'expected s3://BUCKET/PREFIX or file:///PATH';
  if (/^https?:/i.test(text))
    context.addIssue(`${expected}; the service's address belongs in archive.endpoint`);
  else if (/[@?]/.test(text)) context.addIssue(`${expected}; ${credentialsAdvice}`);
  else context.addIssue(`${expected}; a prefix consists of letters, digits, "/", ".", "_", "=" and "-"`);
  return z.NEVER;
});

const endpoint = z
  .string()
  .regex(
    /^https?:\/\/(?:[\w.-]+|\[[\d:.a-fA-F]+\])(?::\d{1,5})?\/?$/,
    `expected https://HOST[:PORT] or http://HOST[:PORT]; the bucket belongs in archive.url, and ${credentialsAdvice}`,
  )
  .refine((text) => URL.canParse(text), 'the host or the port is invalid');

/** Matches an AWS secret key on its own, or the contents of an AWS credentials file. */
const awsSecret = /^[A-Za-z\d+][A-Za-z\d+/]{39}$|aws_secret_access_key/i;

/** Defines a key that names a file. It refuses a secret in place of the path, which later errors would otherwise quote. */
function file(about: string): Key<string | undefined> {
  const path = z
    .string()
    .min(1)
    .refine(
      (text) => !keyFileContents.test(text) && !awsSecret.test(text),
      "expected a file's path, but the value looks like the file's contents; if it is a path, make it absolute",
    );
  return key(path.optional(), { type: 'path', scope: 'broker', hidesRefused: true, about });
}

export const archiveKeys = {
  'archive.url': key(url.optional(), {
    type: 'URL',
    hidesRefused: true,
    scope: 'group',
    about:
      'Where the leader continuously backs up the log and the queue files: s3://BUCKET/PREFIX, or file:///PATH of an existing directory that all brokers share. Default: no archive.',
  }),
  'archive.endpoint': key(endpoint.optional(), {
    type: 'URL',
    hidesRefused: true,
    scope: 'broker',
    about: 'Address of an S3-compatible service. Default: Amazon S3.',
  }),
  'archive.region': key(
    z
      .string()
      .regex(/^[\w-]{1,32}$/, 'expected a name such as eu-west-1')
      .optional(),
    {
      type: 'name',
      hidesRefused: true,
      scope: 'broker',
      about:
        "The bucket's region. Default: AWS_REGION, AWS_DEFAULT_REGION, the AWS profile's region, and otherwise us-east-1.",
    },
  ),
  'archive.pathStyle': key(flag.optional(), {
    type: 'true|false',
    scope: 'broker',
    about:
      'Whether requests name the bucket in the path instead of the host name. Default: true if archive.endpoint is set.',
  }),
  'archive.caFile': file("CA certificates (PEM) used to verify archive.endpoint. Default: the system's."),
  'archive.credentialsFile': file(
    'File containing the ACCESS_KEY:SECRET_KEY for the bucket. It is reloaded when it changes. Default: the AWS credential chain.',
  ),
  'archive.interval': key(duration('100ms', '1h', '1s'), {
    type: 'duration',
    scope: 'group',
    about: 'Longest wait before committed entries are uploaded.',
    fallback: '1s',
    show: formatDuration,
  }),
  'archive.restoreWindow': key(duration('1s', '36500d', '7d'), {
    type: 'duration',
    scope: 'group',
    about: 'How far back a restore can go. The leader deletes the objects that only earlier times need.',
    fallback: '7d',
    show: formatDuration,
  }),
  'archive.maxLocalBytes': key(bytesOrUnlimited('0B'), {
    type: 'size|unlimited',
    scope: 'broker',
    about:
      "Maximum size of this broker's copies of archived queue files. The broker also evicts copies when it needs the disk space.",
    fallback: 'unlimited',
    show: formatByteLimit,
  }),
} as const;

type ArchiveValues = {
  readonly [K in keyof typeof archiveKeys]: (typeof archiveKeys)[K] extends Key<infer V> ? V : never;
};

export function readArchive(values: ArchiveValues): ArchiveSettings {
  return {
    url: values['archive.url'],
    intervalMs: values['archive.interval'],
    restoreWindowMs: values['archive.restoreWindow'],
    maxLocalBytes: values['archive.maxLocalBytes'],
    access: {
      endpoint: values['archive.endpoint'],
      region: values['archive.region'],
      pathStyle: values['archive.pathStyle'],
      caFile: values['archive.caFile'],
      credentialsFile: values['archive.credentialsFile'],
    },
  };
}
