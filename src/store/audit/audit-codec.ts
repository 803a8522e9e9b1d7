import { pick, type Reader, type Writer } from '../../bytes/bytes.ts';
import { auditOutcomes, type AuditRecord } from '../../model/audit.ts';

/** Encodes an audit record (docs/internals/file-formats.md, "Commands"). Its subject becomes a detail, which older releases also store and show. */
export function writeAuditRecord(writer: Writer, record: AuditRecord): void {
  writer.string(record.id).varint(record.atMs);
  writer.string(record.user).string(record.protocol).string(record.address).string(record.forwardedFor);
  writer.string(record.server).string(record.action).string(record.resource);
  const details = Object.entries(record.details);
  if (record.subject !== '') details.unshift(['subject', record.subject]);
  writer.varint(details.length);
  for (const [name, value] of details) writer.string(name).string(value);
  writer.u8(auditOutcomes.indexOf(record.outcome)).string(record.code).string(record.reason);
  writer.varint(record.suppressed);
}

export function readAuditRecord(reader: Reader): AuditRecord {
  const head = {
    id: reader.string(),
    atMs: reader.varint(),
    user: reader.string(),
    protocol: reader.string(),
    address: reader.string(),
    forwardedFor: reader.string(),
    server: reader.string(),
    action: reader.string(),
    resource: reader.string(),
  };
  const { subject = '', ...details } = Object.fromEntries(
    Array.from({ length: reader.count(2) }, () => [reader.string(), reader.string()] as const),
  );
  return Object.assign(head, {
    subject,
    details,
    outcome: pick(auditOutcomes, reader.u8()),
    code: reader.string(),
    reason: reader.string(),
    suppressed: reader.varint(),
  });
}
