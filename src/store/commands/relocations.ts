import type { Reader, Writer } from '../../bytes/bytes.ts';
import type { TopicConfig } from '../../model/topics.ts';
import { readLastTopic, writeLastTopic } from '../codecs/topics.ts';

/** Creates or updates the hidden copy of a topic, and raises the first offset of each queue to its element of `starts`. */
export interface PrepareTopicCommand {
  readonly kind: 'prepareTopic';
  readonly source: string;
  readonly history: number;
  readonly starts: readonly number[];
  readonly config: TopicConfig;
}

export type SourceCommand = { readonly topic: string } & (
  | { readonly kind: 'bindTopic' | 'unbindTopic' | 'leaveTopic' | 'endRelocation' }
  | { readonly kind: 'freezeTopic'; readonly target: string; readonly attempt: string }
);

/** The commands that relocate topics (data formats 7 and 8). docs/internals/file-formats.md describes their effects. */
export type RelocationCommand =
  | SourceCommand
  | PrepareTopicCommand
  | { readonly kind: 'clearStaged'; readonly source: string }
  | { readonly kind: 'stageState'; readonly source: string; readonly state: Buffer }
  | { readonly kind: 'activateTopics'; readonly source: string; readonly attempt: string };

export function writeRelocationCommand(writer: Writer, command: RelocationCommand): void {
  writer.string('topic' in command ? command.topic : command.source);
  if (command.kind === 'freezeTopic') writer.string(command.target).string(command.attempt);
  else if (command.kind === 'stageState') writer.bytes(command.state);
  else if (command.kind === 'activateTopics') writer.string(command.attempt);
  else if (command.kind === 'prepareTopic') {
    writer.varint(command.history).varint(command.starts.length).varints(command.starts);
    writeLastTopic(writer, command.config);
  }
}

export function readRelocationCommand(kind: RelocationCommand['kind'], reader: Reader): RelocationCommand {
  const name = reader.string();
  if (kind === 'freezeTopic') return { kind, topic: name, target: reader.string(), attempt: reader.string() };
  if (kind === 'clearStaged') return { kind, source: name };
  if (kind === 'stageState') return { kind, source: name, state: reader.bytes() };
  if (kind === 'activateTopics') return { kind, source: name, attempt: reader.string() };
  if (kind !== 'prepareTopic') return { kind, topic: name };
  const history = reader.varint();
  const starts = Array.from({ length: reader.count(1) }, () => reader.varint());
  return { kind, source: name, history, starts, config: readLastTopic(reader) };
}
