import type { Mutant } from './mutant.ts';

export const queueFileMutants: readonly Mutant[] = [
  {
    bug: '-',
    name: 'a segment is deleted before the names of its queue files are synced',
    rule: 'S29',
    file: 'src/broker/storage/queue-files/segment-copier.ts',
    old: 'return trySync(queueFiles);',
    new: 'return true;',
  },
  {
    bug: '-',
    name: 'a read skips a record that has just moved to a queue file',
    rule: 'S30',
    file: 'src/store/queues/queue-reader.ts',
    old: 'return take(units.record(0));',
    new: 'return undefined;',
  },
  {
    bug: '-',
    name: 'the index journal is not synced',
    test: 'test/broker/index-journal.test.ts',
    rule: 'S95',
    file: 'src/commitlog/queues/index-journal.ts',
    old: 'if (this.#sync) await file.sync();',
    new: '',
  },
  {
    bug: '-',
    name: 'a write hides that an index file is incomplete',
    test: 'test/broker/index-journal.test.ts',
    rule: 'S95',
    file: 'src/commitlog/queues/index-flusher.ts',
    old: 'this.#deps.verify(queue);',
    new: '',
  },
  {
    bug: '-',
    name: 'missing units count as below the floor',
    test: 'test/broker/index-journal.test.ts',
    rule: 'S95',
    file: 'src/commitlog/queues/consume-queue.ts',
    old: 'if (!this.hasFiles()) return undefined;',
    new: '',
  },
];
