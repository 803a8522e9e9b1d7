import { done } from '../../errors/outcome.ts';
import { dataFormats } from '../../model/data-formats.ts';
import type { PrefixUsage } from '../../model/prefix-quotas.ts';
import { awaitingMeasurement } from '../../store/leader/prefix-quotas/prefix-quotas.ts';
import type { Claim } from '../../store/leader/receive/throttle/share.ts';
import type { GroupClaims } from '../../store/leader/receive/throttle/throttle.ts';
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

type NamedClaims = GroupClaims & { readonly group: string };

const claim = struct<Claim>({ wanted: varint, claimed: varint, turn: varint });

/** Returns a broker group's claims on the delivery limits of consumer groups to another leader. */
export const reportLimitClaims: Operation<{ readonly brokerGroup: string }, readonly NamedClaims[]> = {
  name: 'reportLimitClaims',
  code: 237,
  since: dataFormats.deliveryLimits,
  route: { to: 'broker group', brokerGroup: ({ brokerGroup }) => brokerGroup },
  changes: false,
  request: struct({ brokerGroup: leaderGroup }),
  result: listOf(struct<NamedClaims>({ group: text, inFlight: claim, rate: claim })),
  run: ({ throttles, settingsSync }, _request, reply) =>
    settingsSync.read(reply, () =>
      done([...throttles.report].map(([group, claims]) => ({ group, ...claims }))),
    ),
};
