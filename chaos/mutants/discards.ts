import type { Mutant } from './mutant.ts';

/** Every discard is counted, and a reader is told what it skips. */
export const discardMutants: readonly Mutant[] = [
  {
    bug: '-',
    name: "topic's deletion discards its backlog without a count",
    test: 'test/store/retention/discards.test.ts',
    rule: 'S129',
    file: 'src/store/leader/topics/topics.ts',
    old: 'return [...unreadIn(this.#context, topic, reason), pending];',
    new: 'return [...unreadIn(this.#context, topic, reason).slice(0, 0), pending];',
  },
  {
    bug: '-',
    name: 'discard with an unknown outcome is not counted',
    test: 'test/store/retention/discards.test.ts',
    rule: 'S129',
    file: 'src/store/retention/discards.ts',
    old: "if (kind === 'unknown')",
    new: "if (kind === 'done')",
  },
  {
    bug: '-',
    name: 'read passes deleted messages silently',
    test: 'test/store/retention/discards.test.ts',
    rule: 'S130',
    file: 'src/store/leader/readers/read-scan.ts',
    old: 'if (offset > wanted) this.#target.gaps',
    new: 'if (offset < wanted) this.#target.gaps',
  },
  {
    bug: '-',
    name: 'redrive republishes a dead letter that no filter matches',
    test: 'test/store/selectors/expired-filters.test.ts',
    rule: 'S132',
    file: 'src/store/leader/dead-letters/redrive.ts',
    old: 'return filters.length > 0;',
    new: 'return filters.length > 1;',
  },
];
