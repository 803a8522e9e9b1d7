import { mapDone } from '../../../errors/outcome.ts';
import type { Gateway } from '../../../gateway/api.ts';
import type { ListAuditRecordsRequest__Output } from '../../../proto/gen/flotilla/v1/ListAuditRecordsRequest.ts';
import type { ListAuditRecordsResponse } from '../../../proto/gen/flotilla/v1/ListAuditRecordsResponse.ts';
import { administratorMethod } from '../unary-method.ts';
import type { AdminHandlers } from './handlers.ts';

export function auditMethods(gateway: Gateway): AdminHandlers<'ListAuditRecords'> {
  return {
    ListAuditRecords: administratorMethod<ListAuditRecordsRequest__Output, ListAuditRecordsResponse>(
      gateway,
      async (admin, query, limits) =>
        mapDone(
          await admin.auditRecords(query, limits),
          ({ value: { records, next, outdated }, missing }) => ({
            records: records.map((record) => ({
              ...record,
              details: Object.entries(record.details).map(([name, value]) => ({ name, value })),
            })),
            next,
            outdated: [...outdated],
            missing,
          }),
        ),
    ),
  };
}
