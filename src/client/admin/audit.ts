import { FlotillaError } from '../../errors/flotilla-error.ts';
import {
  auditActionFilters,
  auditOutcomes,
  auditPageMax,
  type AuditOutcome,
  type AuditPage,
} from '../../model/audit.ts';
import { date, expect, oneOf, optional, options, text, whole } from '../arguments/expect.ts';
import type { PartialOptions } from '../arguments/options.ts';
import type { AdminClient } from './admin-client.ts';

/** Selects audit records. A record must match every filter that is set. */
export interface AuditFilter {
  readonly user?: string | undefined;
  /** An action such as `topic.delete`, or a family of actions such as `topic`. */
  readonly action?: string | undefined;
  /** A resource such as `topic:orders`, or a name such as `orders`. A trailing `*` matches any suffix. */
  readonly resource?: string | undefined;
  readonly outcome?: AuditOutcome | undefined;
  /** The earliest time, inclusive. */
  readonly since?: Date | undefined;
  /** The latest time, exclusive. */
  readonly until?: Date | undefined;
  /** The `next` of the previous page. */
  readonly before?: string | undefined;
  /** The maximum number of records, at most 1000. @default 100 */
  readonly limit?: number | undefined;
}

const filterRule = options<AuditFilter>('auditLog', {
  user: optional(text),
  action: optional(oneOf(...auditActionFilters)),
  resource: optional(text),
  outcome: optional(oneOf(...auditOutcomes)),
  since: optional(date),
  until: optional(date),
  before: optional(text),
  limit: optional(whole(1, auditPageMax)),
});

/** Fetches one page of the audit log. */
export async function readAuditLog(
  client: AdminClient,
  filter: AuditFilter,
  onMissing?: PartialOptions['onMissing'],
): Promise<AuditPage> {
  expect('filter', filter, filterRule);
  const { since, until, limit = 100, ...texts } = filter;
  // On the wire, an end of 0 means that the range has no end.
  const times = { sinceMs: since?.getTime(), untilMs: until && Math.max(1, until.getTime()) };
  const { records, next, outdated, missing } = await client
    .call('ListAuditRecords', { ...texts, ...times, limit, partial: onMissing !== undefined })
    .catch((error: unknown) => {
      if (!FlotillaError.is(error, 'UNSUPPORTED')) throw error;
      const message = "the server's release has no audit log; upgrade the brokers and NameServers";
      throw new FlotillaError('UNSUPPORTED', message, { cause: error });
    });
  if (missing.length > 0) onMissing?.(missing);
  return {
    records: records.map((record) => ({
      ...record,
      details: Object.fromEntries(record.details.map(({ name, value }) => [name, value])),
      outcome: auditOutcomes.find((known) => known === record.outcome) ?? 'unknown',
    })),
    next,
    outdated,
  };
}
