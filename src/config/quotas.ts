/** The tables of a broker group that clients can grow (docs/flow-control.md). */
export const quotaTables = ['topics', 'consumerGroups', 'sessions', 'claims', 'retained', 'locks'] as const;
export type QuotaTable = (typeof quotaTables)[number];

/** The maximum number of rows in each table, and the part of it that one user may own. */
export type QuotaLimits = Readonly<
  Record<QuotaTable, number> & { [Table in QuotaTable as `${Table}PerUser`]?: number | undefined }
>;

export const defaultQuotas: QuotaLimits = {
  topics: 125_000,
  consumerGroups: 50_000,
  sessions: 125_000,
  claims: 125_000,
  retained: 125_000,
  locks: 125_000,
};
/** The part of a table that one user may fill by default. It is large, because a whole fleet often shares one user. */
export const userShare = 0.8;

export const quotaNouns: Readonly<Record<QuotaTable, string>> = {
  topics: 'topics',
  consumerGroups: 'consumer groups',
  sessions: 'MQTT sessions',
  claims: 'AMQP and STOMP client ids, subscriptions and temporary destinations',
  retained: 'retained messages',
  locks: 'queue locks',
};

export function perTable<T>(create: () => T): Record<QuotaTable, T> {
  return {
    topics: create(),
    consumerGroups: create(),
    sessions: create(),
    claims: create(),
    retained: create(),
    locks: create(),
  };
}
