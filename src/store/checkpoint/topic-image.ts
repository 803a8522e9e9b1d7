import type { Reader } from '../../bytes/bytes.ts';
import { assert } from '../../errors/flotilla-error.ts';
import { sortInSteps, type Steps } from '../../runtime/steps.ts';
import { QueueProgress } from '../consumers/progress.ts';
import type { Capture } from '../copy-on-write.ts';
import type { TopicTable } from '../topics/topic-table.ts';
import { TopicState } from '../topics/topics.ts';
import type { ImageSection, ImageWriter } from './image-writer.ts';
import { TopicsView } from './topics-view.ts';

/** Captures the section of an image that holds the topics, each followed by its progress. */
export function topicSection(table: TopicTable, capture: Capture): ImageSection {
  const view = new TopicsView(table, capture);
  const names = [...table.unguarded.keys()];
  return function* (image) {
    image.row().varint(names.length);
    for (const name of yield* sortInSteps(names, String)) {
      const encoded = view.encoded(name);
      assert(encoded !== undefined, `the captured topic ${name} is missing`);
      image.bytes(encoded);
      yield* writeProgress(image, view, name);
      yield;
    }
  };
}

function* writeProgress(image: ImageWriter, view: TopicsView, topic: string): Steps {
  const all: QueueProgress[] = [];
  for (const group of yield* sortInSteps(view.groupsOf(topic), String)) {
    for (const progress of view.progressOf(topic, group)) if (progress !== undefined) all.push(progress);
    yield;
  }
  image.row().varint(all.length);
  for (const progress of all) {
    const writer = image.row();
    const start = writer.startPrefixed();
    view.write(writer.string(progress.ref.group).string(topic), progress);
    writer.endPrefixed(start);
    yield;
  }
}

export function* readTopicSection(reader: Reader, table: TopicTable): Steps {
  for (let topics = reader.varint(); topics > 0; topics--) {
    table.restore(TopicState.decode(reader.bytes()));
    let previous: QueueProgress | undefined;
    for (let count = reader.varint(); count > 0; count--) {
      previous = readProgress(reader.sub(reader.varint()), previous);
      table.restoreProgress(previous);
      yield;
    }
    yield;
  }
}

/** Like `QueueProgress.decode`, but shares the strings of the previous progress, which would otherwise double the memory. */
export function readProgress(reader: Reader, previous: QueueProgress | undefined): QueueProgress {
  const group = reader.string();
  const topic = reader.string();
  const ref = previous?.ref;
  return QueueProgress.read(reader, ref?.group === group && ref.topic === topic ? ref : { group, topic });
}
