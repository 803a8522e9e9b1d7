import type { AuditQuery, AuditRecord } from '../../model/audit.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { readAuditRecord, writeAuditRecord } from '../../store/audit/audit-codec.ts';
import { listOf, nothing } from './codecs.ts';
import type { Operation, Placed } from './operation.ts';

const recordList = listOf<AuditRecord>({ write: writeAuditRecord, read: readAuditRecord }, 14);

/** Stores audit records in one broker group. A retry is harmless, because the broker group ignores duplicates. */
export const appendAudit: Operation<Placed<{ readonly records: readonly AuditRecord[] }>, null> = {
  name: 'appendAudit',
  code: 100,
  since: dataFormats.audit,
  route: { to: 'broker group', brokerGroup: ({ brokerGroup }) => brokerGroup },
  changes: true,
  request: {
    write: (writer, { records }) => recordList.write(writer, records),
    read: (reader, brokerGroup) => ({ brokerGroup, records: recordList.read(reader, brokerGroup) }),
  },
  result: nothing,
  run: ({ audit }, { records }, reply) => audit.append(records, reply),
};

/** Lists the audit records that one broker group retains, newest first. */
export const listAudit: Operation<Placed<AuditQuery>, readonly AuditRecord[]> = {
  name: 'listAudit',
  code: 101,
  since: dataFormats.audit,
  route: { to: 'broker group', brokerGroup: ({ brokerGroup }) => brokerGroup },
  changes: false,
  request: {
    write(writer, query) {
      writer.string(query.user).string(query.action).string(query.resource).string(query.outcome);
      writer.varint(query.sinceMs).varint(query.untilMs).string(query.before).varint(query.limit);
    },
    read: (reader, brokerGroup) => ({
      brokerGroup,
      user: reader.string(),
      action: reader.string(),
      resource: reader.string(),
      outcome: reader.string(),
      sinceMs: reader.varint(),
      untilMs: reader.varint(),
      before: reader.string(),
      limit: reader.varint(),
    }),
  },
  result: recordList,
  run: ({ audit }, query, reply) => audit.list(query, reply),
};
