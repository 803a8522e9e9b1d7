import type { Reader, Writer } from '../../bytes/bytes.ts';
import type { GroupTopic } from '../../model/groups.ts';

/** The commands that apply to all of a consumer group's offsets on one topic. */
export type OffsetsCommand =
  | (GroupTopic & { readonly kind: 'deleteOffsets' })
  /** Records a lower bound for how long the consumer group has had no consumer on the topic. */
  | (GroupTopic & { readonly kind: 'recordIdleTime'; readonly idleMs: number });

export function writeOffsetsCommand(writer: Writer, command: OffsetsCommand): void {
  writer.string(command.group).string(command.topic);
  if (command.kind === 'recordIdleTime') writer.varint(command.idleMs);
}

export function readOffsetsCommand(kind: OffsetsCommand['kind'], reader: Reader): OffsetsCommand {
  const [group, topic] = [reader.string(), reader.string()];
  return kind === 'deleteOffsets' ? { kind, group, topic } : { kind, group, topic, idleMs: reader.varint() };
}
