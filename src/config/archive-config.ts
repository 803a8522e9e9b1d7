import { z } from 'zod';
import { flag, key, type Key } from './key.ts';
import { duration } from './quantity.ts';
import { secretFile } from './security-keys.ts';
import { formatDuration } from './units.ts';

/** The settings of continuous backup (docs/operations/archive.md). */
export interface ArchiveSettings {
  /** Undefined if the broker uploads nothing. It may still read messages that were archived earlier. */
  readonly url: string | undefined;
  readonly intervalMs: number;
  readonly restoreWindowMs: number;
  readonly access: {
    readonly endpoint: string | undefined;
    readonly region: string | undefined;
    readonly pathStyle: boolean | undefined;
    readonly caFile: string | undefined;
    readonly credentialsFile: string | undefined;
  };
}

/** Returns the usual spelling of an archive's URL, or undefined if the text is not such a URL. */
export function parseArchiveUrl(text: string): string | undefined {
  const url = text.replace(/\/+$/, '');
  const isValid = /^(?:s3:\/\/[\w][\w.-]*|file:\/\/(?=\/))(?:\/[^/?#]+)*$/.test(url);
  return isValid && !/\/\.\.?(?:\/|$)/.test(url) ? url : undefined;
}

const url: z.ZodType<string> = z.string().transform((text, context) => {
  const parsed = parseArchiveUrl(text);
  if (parsed === undefined) context.addIssue('expected s3://BUCKET/PREFIX or file:///PATH');
  return parsed ?? z.NEVER;
});

const endpoint = z
  .string()
  .regex(/^https?:\/\/[^/@?#\s]+\/?$/, 'expected https://HOST[:PORT] or http://HOST[:PORT]');

export const archiveKeys = {
  'archive.url': key(url.optional(), {
    type: 'URL',
    scope: 'group',
    about:
      'Where the leader continuously backs up the log and moves queue files: s3://BUCKET/PREFIX, or file:///PATH of an existing directory that all brokers share. Default: no archive.',
  }),
  'archive.endpoint': key(endpoint.optional(), {
    type: 'URL',
    scope: 'broker',
    about: 'Address of an S3-compatible service. Default: Amazon S3.',
  }),
  'archive.region': key(z.string().min(1).optional(), {
    type: 'text',
    scope: 'broker',
    about: "The bucket's region. Default: AWS_REGION, and otherwise us-east-1.",
  }),
  'archive.pathStyle': key(flag.optional(), {
    type: 'true|false',
    scope: 'broker',
    about:
      'Whether requests name the bucket in the path instead of the host name. Default: true if archive.endpoint is set.',
  }),
  'archive.caFile': key(z.string().min(1).optional(), {
    type: 'path',
    scope: 'broker',
    about: "CA certificates (PEM) used to verify archive.endpoint. Default: the system's.",
  }),
  'archive.credentialsFile': secretFile(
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
} as const;

type ArchiveValues = {
  readonly [K in keyof typeof archiveKeys]: (typeof archiveKeys)[K] extends Key<infer V> ? V : never;
};

export function readArchive(values: ArchiveValues): ArchiveSettings {
  return {
    url: values['archive.url'],
    intervalMs: values['archive.interval'],
    restoreWindowMs: values['archive.restoreWindow'],
    access: {
      endpoint: values['archive.endpoint'],
      region: values['archive.region'],
      pathStyle: values['archive.pathStyle'],
      caFile: values['archive.caFile'],
      credentialsFile: values['archive.credentialsFile'],
    },
  };
}
