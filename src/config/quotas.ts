/** Who can share a table. Each name ends the configuration key of a share, as in `limits.sessionsPerUser`. */
export const holderNouns = { User: 'user', Topic: 'topic', Group: 'consumer group' } as const;

export interface QuotaSpec {
  /** The default of `limits.NAME`. */
  readonly max: number;
  /** The highest value that the keys accept. @default 10,000,000 */
  readonly ceiling?: number;
  /** Absent for a table without shares, which only administrators fill and every broker group copies. */
  readonly per?: keyof typeof holderNouns;
  /** What the quota counts, in the plural. */
  readonly noun: string;
  /** What to do at the limit, apart from raising it. */
  readonly advice: string;
  /** OVERLOADED is for tables that drain by themselves, because clients retry it. */
  readonly code: 'LIMIT_EXCEEDED' | 'OVERLOADED';
}

const permanent = { advice: 'delete unused ones', code: 'LIMIT_EXCEEDED' } as const;
const stored = { ...permanent, max: 125_000, per: 'User' } as const;
const running = { per: 'Topic', advice: 'retry later', code: 'OVERLOADED' } as const;
const waiting = { max: 125_000, per: 'User', advice: 'run fewer consumers', code: 'OVERLOADED' } as const;

const specs = {
  // A broker lists all its topics in one registration, which must stay within `registrationLimits`.
  topics: { ...stored, noun: 'topics', ceiling: 250_000 },
  consumerGroups: { ...stored, noun: 'consumer groups', max: 50_000 },
  sessions: { ...stored, noun: 'MQTT sessions' },
  claims: { ...stored, noun: 'AMQP and STOMP client ids, subscriptions and temporary destinations' },
  retained: { ...stored, noun: 'retained messages' },
  locks: { ...stored, noun: 'queue locks' },
  groupSettings: { ...stored, noun: 'consumer groups with their own settings' },
  sharedSubscriptions: { ...stored, noun: 'different MQTT shared subscriptions', max: 1280 },
  classicConnections: { ...stored, noun: 'classic connections', max: 200_000, advice: 'stop unused clients' },
  savedMessages: { ...stored, per: 'Topic', noun: 'messages saved for MQTT sessions' },
  searches: { ...running, noun: 'concurrent searches', max: 20 },
  reads: { ...running, noun: 'reads that wait for a leadership confirmation', max: 12_500 },
  retries: {
    max: 2_500_000,
    per: 'Group',
    noun: 'messages that wait for a retry',
    advice: 'fix the failing consumers',
    code: 'OVERLOADED',
  },
  blockedMessages: {
    max: 1_250_000,
    per: 'Group',
    noun: 'messages that are parked behind unacknowledged ones',
    advice: 'fix the slow consumers',
    code: 'OVERLOADED',
  },
  delays: {
    max: 64_000_000,
    ceiling: 10_000_000_000,
    per: 'Topic',
    noun: 'pending delayed messages',
    advice: 'use shorter delays',
    code: 'OVERLOADED',
  },
  transactions: {
    max: 327_680,
    per: 'Topic',
    noun: 'open transactions',
    advice: 'make the producers end their transactions',
    code: 'OVERLOADED',
  },
  waitingReceives: { ...waiting, noun: 'waiting receives' },
  waitingPulls: { ...waiting, noun: 'waiting classic pulls', max: 625_000 },
  waitingReaders: { ...waiting, noun: 'waiting readers' },
  // A NameServer fetches all users in one response.
  users: { ...permanent, noun: 'users', max: 10_000, ceiling: 50_000 },
  // Broker groups exchange a whole hash bucket, a 64th of the devices, in one response.
  devices: { ...permanent, noun: 'MQTT devices', max: 250_000, ceiling: 1_000_000 },
} as const satisfies Record<string, QuotaSpec>;

export type QuotaName = keyof typeof specs;
export type ShareName = {
  [Name in QuotaName]: (typeof specs)[Name] extends { per: infer Holder extends string }
    ? `${Name}Per${Holder}`
    : never;
}[QuotaName];

/** The tables that the clients of a broker group share. Keys, refusals, metrics, findings and the reference derive from this list. */
export const quotaSpecs: Readonly<Record<QuotaName, QuotaSpec>> = specs;
export const quotaNames: readonly QuotaName[] = Object.keys(specs).filter(
  (name): name is QuotaName => name in specs,
);

export function shareName(name: QuotaName): ShareName | undefined {
  const { per } = quotaSpecs[name];
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- TypeScript cannot relate a name to its own holder
  return per && (`${name}Per${per}` as ShareName);
}

/** The maximum number of rows in each table, and the part of it that one holder may take. */
export type QuotaLimits = Readonly<
  Record<QuotaName, number> & Partial<Record<ShareName, number | undefined>>
>;

// oxlint-disable-next-line typescript/no-unsafe-type-assertion -- `fromEntries` loses the types of the keys
export const defaultQuotas = Object.fromEntries(
  quotaNames.map((name): [string, number] => [name, specs[name].max]),
) as QuotaLimits;

/** The part of a table that one holder may fill by default. It is large, because a whole fleet often shares one user. */
export const userShare = 0.8;

export function shareLimit(limits: QuotaLimits, name: QuotaName): number {
  const share = shareName(name);
  return (share && limits[share]) ?? Math.ceil(limits[name] * userShare);
}

/** The replicated tables whose rows record the user that owns them. */
export type QuotaTable =
  'topics' | 'consumerGroups' | 'sessions' | 'claims' | 'retained' | 'locks' | 'groupSettings';

export function perTable<T>(create: (table: QuotaTable) => T): Record<QuotaTable, T> {
  return {
    topics: create('topics'),
    consumerGroups: create('consumerGroups'),
    sessions: create('sessions'),
    claims: create('claims'),
    retained: create('retained'),
    locks: create('locks'),
    groupSettings: create('groupSettings'),
  };
}
