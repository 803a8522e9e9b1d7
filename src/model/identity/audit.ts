/** Everything that the audit log records. docs/reference/permissions.md describes each action. */
export const auditActions = [
  'topic.create',
  'topic.update',
  'topic.spread',
  'topic.delete',
  'topic.restore',
  'group.set',
  'group.delete',
  'group.reset',
  'group.purge',
  'group.retry',
  'group.remove-filters',
  'group.redrive',
  'group.consume-directly',
  'session.delete',
  'session.skip-missing',
  'retained.delete',
  'user.set',
  'user.evict',
  'user.delete',
  'acl.set',
  'acl.delete',
  'device.import',
  'device.delete',
  'quota.set',
  'quota.delete',
  'cluster.add-member',
  'cluster.promote-member',
  'cluster.remove-member',
  'cluster.set-member-mode',
  'cluster.set-group-mode',
  'cluster.transfer-leader',
  'cluster.finalize-upgrade',
  'cluster.recover',
  'cluster.accept-rollback',
  'cluster.failover',
  'cluster.forget',
  'cluster.disconnect',
  'migrate.begin-queue',
  'login',
  'audit.gap',
  'backup.relocate',
] as const;
export type AuditAction = (typeof auditActions)[number];

export const auditOutcomes = ['done', 'refused', 'unknown'] as const;
export type AuditOutcome = (typeof auditOutcomes)[number];

/** One administrative change or failed login. */
export interface AuditRecord {
  /** Unique in the cluster. Ids sort by time. */
  readonly id: string;
  /** When the request arrived, in ms since 1970 on the clock of `server`. */
  readonly atMs: number;
  /** The user's access key. It is '' if authentication is disabled, or if a failed login did not name an existing user. */
  readonly user: string;
  /** The subject of the token or certificate that the client presented, or ''. */
  readonly subject: string;
  /** `native`, `grpc`, `classic`, `mqtt`, `amqp`, `stomp` or `dashboard`. */
  readonly protocol: string;
  /** The IP address from which `server` received the request. */
  readonly address: string;
  /** The IP address for which the sender claimed to act, such as that of a dashboard user's browser, or ''. */
  readonly forwardedFor: string;
  /** The broker or NameServer that received the request. */
  readonly server: string;
  /** For example `topic.delete`. A newer server may record actions that this release does not know. */
  readonly action: string;
  /** What the action applied to, such as `topic:orders` or `user:alice`, or '' for a login. */
  readonly resource: string;
  /** The arguments of the change, and sometimes its result. Long values are truncated. */
  readonly details: Readonly<Record<string, string>>;
  readonly outcome: AuditOutcome;
  /** The error code. It is '' if the change was made, or if the change has started but its outcome has not been recorded. */
  readonly code: string;
  readonly reason: string;
  /** 0 for a single event. Otherwise, this record is a summary of that many events that have no record of their own. */
  readonly suppressed: number;
}

/** Selects audit records. An empty string or 0 matches every record. */
export interface AuditQuery {
  readonly user: string;
  /** A trailing `*` matches any suffix. */
  readonly subject: string;
  /** An action such as `topic.delete`, or a family of actions such as `topic`. */
  readonly action: string;
  /** A resource such as `topic:orders`, or a name such as `orders`. A trailing `*` matches any suffix. */
  readonly resource: string;
  readonly outcome: string;
  /** The records' times lie in [sinceMs, untilMs). */
  readonly sinceMs: number;
  readonly untilMs: number;
  /** Selects the records that are older than the record with this id. */
  readonly before: string;
  /** The maximum number of records, from 1 to `auditPageMax`. */
  readonly limit: number;
}

/** One page of the audit log. */
export interface AuditPage {
  /** Newest first. */
  readonly records: readonly AuditRecord[];
  /** The value of `before` that returns the next page, or '' if no older record matches. */
  readonly next: string;
  /** The broker groups that store no audit records, because they do not use data format 6 yet. */
  readonly outdated: readonly string[];
}

export const auditPageMax = 1000;

/** How many records of each category a broker group retains. A record only ever evicts records of its own category. */
export const auditRetention = { change: 10_000, refusal: 2000, login: 2000 } as const;
export type AuditCategory = keyof typeof auditRetention;

export function categoryOf({ action, outcome }: AuditRecord): AuditCategory {
  if (action === 'login') return 'login';
  return outcome === 'refused' ? 'refusal' : 'change';
}

/** Whether the record was written before its change ran. The record of the outcome has the same id and replaces it. */
export function isProvisional({ outcome, code }: AuditRecord): boolean {
  return outcome === 'unknown' && code === '';
}

/** The valid values of `AuditQuery.action`: each family, followed by its actions. */
export const auditActionFilters: readonly string[] = [
  ...new Set(auditActions.flatMap((action) => [familyOf(action), action])),
];

function familyOf(action: string): string {
  return action.replace(/\..*/, '');
}

/** Returns what is wrong with the query, or undefined if it is valid. */
export function auditQueryProblem({
  action,
  outcome,
  limit,
  sinceMs,
  untilMs,
}: AuditQuery): string | undefined {
  if (action !== '' && !auditActionFilters.includes(action))
    return `"${action}" is not an audited action; use one of ${auditActionFilters.join(', ')}`;
  if (outcome !== '' && !auditOutcomes.some((known) => known === outcome))
    return `"${outcome}" is not an outcome; use one of ${auditOutcomes.join(', ')}`;
  if (untilMs !== 0 && untilMs <= sinceMs) return 'the end of the time range must be later than its start';
  return limit >= 1 && limit <= auditPageMax ? undefined : `the limit must be from 1 to ${auditPageMax}`;
}

export function matchesQuery(record: AuditRecord, query: AuditQuery): boolean {
  const { action, resource, outcome, sinceMs, untilMs } = query;
  return (
    matchesActor(record, query) &&
    (action === '' || action === record.action || action === familyOf(record.action)) &&
    (resource === '' || matchesResource(record.resource, resource)) &&
    (outcome === '' || outcome === record.outcome) &&
    record.atMs >= sinceMs &&
    (untilMs === 0 || record.atMs < untilMs)
  );
}

function matchesActor(record: AuditRecord, { user, subject }: AuditQuery): boolean {
  return (user === '' || user === record.user) && (subject === '' || matchesSubject(record.subject, subject));
}

/** Whether a record's subject matches a filter. A record without a subject matches none. */
export function matchesSubject(subject: string, pattern: string): boolean {
  return (
    subject !== '' && (pattern.endsWith('*') ? subject.startsWith(pattern.slice(0, -1)) : subject === pattern)
  );
}

function matchesResource(resource: string, pattern: string): boolean {
  const names = [resource, resource.slice(resource.indexOf(':') + 1)];
  return pattern.endsWith('*')
    ? names.some((name) => name.startsWith(pattern.slice(0, -1)))
    : names.includes(pattern);
}

export function newestFirst(a: { readonly id: string }, b: { readonly id: string }): number {
  return a.id > b.id ? -1 : Number(a.id < b.id);
}
