import { z } from 'zod';
import {
  defaultQuotas,
  quotaNouns,
  quotaTables,
  userShare,
  type QuotaLimits,
  type QuotaTable,
} from './quotas.ts';
import { key, type Key } from './key.ts';

const rows = z.coerce.number().int().min(1).max(10_000_000);

/** A broker lists all its topics in one registration, which must stay within `registrationLimits`. */
const topicsMax = 250_000;

function total(table: QuotaTable): Key<number> {
  const about = `The maximum number of ${quotaNouns[table]} in the broker group.`;
  return key(table === 'topics' ? rows.max(topicsMax) : rows, {
    type: 'integer',
    about,
    fallback: String(defaultQuotas[table]),
    scope: 'group',
  });
}

function perUser(table: QuotaTable): Key<number | undefined> {
  const about = `The part of \`limits.${table}\` that one user may take. The default is ${100 * userShare} % of it.`;
  return key(rows.optional(), { type: 'integer', about, scope: 'group' });
}

export const quotaKeys = {
  'limits.topics': total('topics'),
  'limits.topicsPerUser': perUser('topics'),
  'limits.consumerGroups': total('consumerGroups'),
  'limits.consumerGroupsPerUser': perUser('consumerGroups'),
  'limits.sessions': total('sessions'),
  'limits.sessionsPerUser': perUser('sessions'),
  'limits.claims': total('claims'),
  'limits.claimsPerUser': perUser('claims'),
  'limits.retained': total('retained'),
  'limits.retainedPerUser': perUser('retained'),
  'limits.locks': total('locks'),
  'limits.locksPerUser': perUser('locks'),
};

export function readQuotas(
  values: Readonly<Record<keyof typeof quotaKeys, number | undefined>>,
): QuotaLimits {
  const limits = { ...defaultQuotas };
  for (const table of quotaTables)
    for (const name of [table, `${table}PerUser`] as const) {
      const value = values[`limits.${name}`];
      if (value !== undefined) limits[name] = value;
    }
  return limits;
}
