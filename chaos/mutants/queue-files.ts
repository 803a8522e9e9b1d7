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
];
