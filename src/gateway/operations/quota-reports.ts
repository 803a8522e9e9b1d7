import { done } from '../../errors/outcome.ts';
import { dataFormats } from '../../model/data-formats.ts';
import type { PrefixUsage } from '../../model/prefix-quotas.ts';
import { awaitingMeasurement } from '../../store/leader/prefix-quotas/prefix-quotas.ts';
import { leaderGroup, listOf, struct, text, varint } from './codecs.ts';
import type { Operation } from './operation.ts';

type NamedUsage = PrefixUsage & { readonly prefix: string };

/** Returns a broker group's usage of the prefix quotas to another leader. */
export const reportQuotaUsage: Operation<{ readonly brokerGroup: string }, readonly NamedUsage[]> = {
  name: 'reportQuotaUsage',
  code: 239,
  since: dataFormats.prefixQuotas,
  route: { to: 'broker group', brokerGroup: ({ brokerGroup }) => brokerGroup },
  changes: false,
  request: struct({ brokerGroup: leaderGroup }),
  result: listOf(struct<NamedUsage>({ prefix: text, heldBytes: varint, sendBytes: varint, topics: varint })),
  run: ({ prefixQuotas, settingsSync }, _request, reply) =>
    settingsSync.read(reply, () =>
      prefixQuotas.isReportIncomplete
        ? awaitingMeasurement
        : done([...prefixQuotas.report()].map(([prefix, usage]) => ({ prefix, ...usage }))),
    ),
};
